package cli

import (
	"fmt"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"

	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

// roleOutput is the output format that prints the RBAC objects for a command.
const roleOutput = "role"

// rbacFlags are the flags of -o role.
type rbacFlags struct{ subject, controllerNamespace string }

// add registers --subject. The command must have the flag --output.
func (f *rbacFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.subject, "subject", "",
		"with -o role: user:NAME, group:NAME or serviceaccount:NAMESPACE:NAME to bind (default: a new ServiceAccount)")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if f.subject != "" && cmd.Flag("output").Value.String() != roleOutput {
			return fmt.Errorf("--subject requires -o %s", roleOutput)
		}
		return nil
	})
}

func (f *rbacFlags) addControllerNamespace(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.controllerNamespace, "controller-namespace", "",
		"with -o role: also allow reading the Argo Rollouts Deployment in this namespace")
}

func (a *app) printRBAC(f rbacFlags, permissions []trust.Permission) error {
	var subject *rbacv1.Subject
	if f.subject != "" {
		parsed, err := trust.ParseSubject(f.subject)
		if err != nil {
			return exit.UsageError(fmt.Errorf("--subject: %w", err))
		}
		subject = &parsed
	}
	text, err := trust.RBACManifests(permissions, subject)
	fmt.Fprint(a.Out, text)
	return err
}
