package toolchain

// traefik describes the proxy that carries requests to simulated pods. Its provider for NGINX annotations
// supports canaries from v3.7.
func traefik() Component {
	const release = "https://github.com/traefik/traefik/releases/download/{version}/traefik_{version}_"
	return Component{
		Name: "traefik", Module: "github.com/traefik/traefik/v3", Default: "v3.7.1",
		Programs: []Program{{Name: "traefik", Package: "cmd/traefik"}},
		LDFlags:  []string{"github.com/traefik/traefik/v3/pkg/version.Version={version}"},
		Release: &ReleaseLocation{
			FileURL: release + "linux_{arch}.tar.gz", ProgramPath: "{program}", ChecksumsURL: release + "checksums.txt",
		},
		CondaPackages: map[string][]string{"traefik": {"traefik"}},
		CondaVersion:  "v3.7.1",
		ModuleRefusal: "its Go module needs a nested module that only its repository has",
		Oldest:        "v3.7.1",
		Known:         []string{"v3.7.1"},
	}
}
