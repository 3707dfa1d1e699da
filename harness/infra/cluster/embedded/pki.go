package embedded

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"

	"k8s.io/client-go/util/keyutil"
)

// certAuthority issues certificates. It uses P-256, which generates all of a cluster's keys in
// milliseconds; RSA would take a second.
type certAuthority struct {
	cert   *x509.Certificate
	key    *ecdsa.PrivateKey
	pem    []byte // cert in PEM
	keyPEM []byte
	now    time.Time
}

// keyPair is a certificate with its key, both in PEM.
type keyPair struct{ cert, key []byte }

const (
	// certLifetime outlasts any temporary cluster but limits the use of a leaked key.
	certLifetime = 365 * 24 * time.Hour
	// certSkew backdates certificates to tolerate small clock adjustments.
	certSkew = 5 * time.Minute
)

func newAuthority(name string, now time.Time) (*certAuthority, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
	}
	a := &certAuthority{key: key, keyPEM: keyPEM, now: now}
	der, err := a.sign(template, template, key.Public())
	if err != nil {
		return nil, err
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}
	a.pem = encodeCert(der)
	return a, nil
}

// sign sets the validity period in template and signs it. crypto/x509 picks a random serial number.
func (a *certAuthority) sign(template, parent *x509.Certificate, public crypto.PublicKey) ([]byte, error) {
	template.NotBefore = a.now.Add(-certSkew)
	template.NotAfter = a.now.Add(certLifetime)
	return x509.CreateCertificate(rand.Reader, template, parent, public, a.key)
}

// issue generates a private key and signs a certificate for it from template.
func (a *certAuthority) issue(template *x509.Certificate) (keyPair, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return keyPair{}, err
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	der, err := a.sign(template, a.cert, key.Public())
	if err != nil {
		return keyPair{}, err
	}
	return keyPair{cert: encodeCert(der), key: keyPEM}, nil
}

// client issues a certificate for a user of the API, or of etcd. Kubernetes
// reads the user from the common name and the groups from the organizations.
func (a *certAuthority) client(user string, groups ...string) (keyPair, error) {
	return a.issue(&x509.Certificate{
		Subject:     pkix.Name{CommonName: user, Organization: groups},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

// server issues a certificate for a listener on loopback. etcd's peer listener
// needs both usages, because a peer uses one certificate for both directions.
func (a *certAuthority) server(name string, dns []string, ips []net.IP, also ...x509.ExtKeyUsage) (keyPair, error) {
	return a.issue(&x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		DNSNames:    append([]string{"localhost"}, dns...),
		IPAddresses: append([]net.IP{net.ParseIP(loopback)}, ips...),
		ExtKeyUsage: append([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, also...),
	})
}

// signingPair generates the key pair that signs service account tokens.
func signingPair() (keyPair, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return keyPair{}, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return keyPair{}, err
	}
	return keyPair{cert: pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}), key: keyPEM}, nil
}

// newKey generates a private key. It also returns the key as PEM in SEC 1 form, which every
// Kubernetes release reads.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	keyPEM, err := keyutil.MarshalPrivateKeyToPEM(key)
	return key, keyPEM, err
}

func encodeCert(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
