package trust

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"
)

const (
	// defaultName names the ServiceAccount that is bound by default, and its Roles.
	defaultName = "reckon"
	// identityRole names the ClusterRole that allows reading the namespace kube-system. A Role in
	// kube-system would be enough, but managed clusters such as GKE Autopilot deny writes there.
	identityRole = "reckon-cluster-identity"
)

// ParseSubject parses user:NAME, group:NAME or serviceaccount:NAMESPACE:NAME.
func ParseSubject(text string) (rbacv1.Subject, error) {
	kind, name, _ := strings.Cut(text, ":")
	namespace, account, _ := strings.Cut(name, ":")
	kind = strings.ToLower(kind)
	switch {
	case kind == "user" && name != "":
		return rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: name}, nil
	case kind == "group" && name != "":
		return rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: name}, nil
	case kind == "serviceaccount" && len(validation.IsDNS1123Label(namespace)) == 0 && len(validation.IsDNS1123Subdomain(account)) == 0:
		return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account}, nil
	}
	return rbacv1.Subject{}, fmt.Errorf("%q is not a valid subject, expected user:NAME, group:NAME or serviceaccount:NAMESPACE:NAME", text)
}

// RBACManifests returns YAML manifests that grant a subject the given permissions and the permission to
// identify the cluster. If subject is nil, the manifests create and bind the ServiceAccount
// "reckon" in the namespace of the first permission.
//
// Objects are named after the subject, so applying them never changes what another subject may do.
func RBACManifests(permissions []Permission, subject *rbacv1.Subject) (string, error) {
	var objects []runtime.Object
	roleName := defaultName
	if subject == nil {
		subject = &rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: permissions[0].Namespace, Name: defaultName}
		objects = append(objects, &corev1.ServiceAccount{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: rbacv1.ServiceAccountKind},
			ObjectMeta: metav1.ObjectMeta{Namespace: subject.Namespace, Name: subject.Name},
		})
	} else {
		roleName = objectName(*subject)
	}
	var namespaces []string
	rules := map[string][]rbacv1.PolicyRule{}
	for _, r := range permissions {
		if rules[r.Namespace] == nil {
			namespaces = append(namespaces, r.Namespace)
		}
		rules[r.Namespace] = allow(rules[r.Namespace], r)
	}
	for _, namespace := range namespaces {
		objects = append(objects,
			&rbacv1.Role{TypeMeta: rbacType("Role"), ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: roleName},
				Rules: rules[namespace]},
			&rbacv1.RoleBinding{
				TypeMeta: rbacType("RoleBinding"), ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: objectName(*subject)},
				RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: roleName}, Subjects: []rbacv1.Subject{*subject},
			})
	}
	identity := Permission{Resource: "namespaces", Verbs: []string{"get"}, ResourceNames: []string{metav1.NamespaceSystem}}
	objects = append(objects,
		&rbacv1.ClusterRole{TypeMeta: rbacType("ClusterRole"), ObjectMeta: metav1.ObjectMeta{Name: identityRole},
			Rules: allow(nil, identity)},
		&rbacv1.ClusterRoleBinding{
			TypeMeta: rbacType("ClusterRoleBinding"), ObjectMeta: metav1.ObjectMeta{Name: objectName(*subject)},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: identityRole},
			Subjects: []rbacv1.Subject{*subject},
		})
	var documents []string
	for _, o := range objects {
		text, err := yaml.Marshal(o)
		if err != nil {
			return "", err
		}
		documents = append(documents, string(text))
	}
	return strings.Join(documents, "---\n"), nil
}

func rbacType(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
}

// objectName returns a name such as reckon:user:jane. RBAC names may not contain "/" or "%", which
// OIDC user names do.
func objectName(s rbacv1.Subject) string {
	name := strings.ReplaceAll(url.PathEscape(s.Name), "%", "~")
	if s.Namespace != "" {
		name = s.Namespace + ":" + name
	}
	return defaultName + ":" + strings.ToLower(s.Kind) + ":" + name
}

// allow adds a permission to rules, merging it into a rule with the same verbs, group and names.
func allow(rules []rbacv1.PolicyRule, r Permission) []rbacv1.PolicyRule {
	group, resource := r.parts()
	for i, rule := range rules {
		if slices.Equal(rule.Verbs, r.Verbs) && rule.APIGroups[0] == group && slices.Equal(rule.ResourceNames, r.ResourceNames) {
			if !slices.Contains(rule.Resources, resource) {
				rules[i].Resources = append(rules[i].Resources, resource)
			}
			return rules
		}
	}
	return append(rules, rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource},
		Verbs: r.Verbs, ResourceNames: r.ResourceNames})
}
