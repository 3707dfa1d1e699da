package usermesh

import (
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/tree"
)

// addCertificates adds an empty Secret or ConfigMap for each certificate that a Gateway API resource
// refers to. Without them istiod does not program the listener. Apply fills them in.
func (l *loader) addCertificates(o *unstructured.Unstructured) {
	if !isGatewayAPI(kindOf(o).Group) {
		return
	}
	walk(specOf(o), func(m fields) {
		for _, ref := range append(tree.MapsAt(m, "certificateRefs"), tree.MapsAt(m, "caCertificateRefs")...) {
			name := cmp.Or(tree.StringAt(ref, "kind"), "Secret")
			if tree.StringAt(ref, "name") != "" && (name == "Secret" || name == "ConfigMap") {
				namespace := cmp.Or(tree.StringAt(ref, "namespace"), o.GetNamespace())
				l.add(newObject("v1", name, namespace, tree.StringAt(ref, "name"), nil), "")
			}
		}
	})
}

// fillCertificate puts the placeholder certificate into a Secret or a ConfigMap. Its key is public, and
// nothing serves it.
func fillCertificate(o *unstructured.Unstructured) error {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	certificate, err := x509.CreateCertificate(nil, template, template, key.Public(), key) // Ed25519 needs no randomness
	if err != nil {
		return err
	}
	certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	if kindOf(o) == kindConfigMap {
		o.Object["data"] = fields{"ca.crt": string(certificate)}
		return nil
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	encode := base64.StdEncoding.EncodeToString
	o.Object["data"] = fields{"ca.crt": encode(certificate), "tls.crt": encode(certificate),
		"tls.key": encode(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))}
	return err
}
