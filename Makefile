# On a fresh machine, start with `make drill` and `make test`. `make help` lists the targets.
GO ?= go
RECKON := bin/reckon
# `reckon version` derives its version from the latest tag, the commit and the commit time.
CLI := reckon.dev/reckon/harness/cli
# -s -w drops debugger tables but keeps stack traces.
STAMP := -s -w -X $(CLI).revision=$(shell git describe --tags --match 'v[0-9]*' --long --always --dirty --abbrev=12 2>/dev/null) -X $(CLI).revisionTime=$(shell git log -1 --format=%ct 2>/dev/null)
# Go's own default for GOPROXY, for machines that have Reckon but no Go.
STAMP += -X reckon.dev/reckon/harness/infra/toolchain.defaultModuleProxy=$(shell sed -n 's/^GOPROXY=//p' "$$($(GO) env GOROOT)/go.env")
COMPONENTS := $(CURDIR)/bin/components

.PHONY: help gate-power fuzz soak snapshot install dist build drill drill-kind test test-wide test-random test-race test-nodes test-real-images test-kind unit components kind-components kind-node lint lint-macos bench nightly digests pages pictures track-record expected-results test-recordings baselines clean

# Use the same compiler flags as component builds, so that both share the build cache.
GCFLAGS := $(shell sed -n 's/^[a-z].*/"-gcflags=&"/p' harness/infra/toolchain/gcflags)
SHARED := CGO_ENABLED=0 GOGC=$${GOGC:-400} GOFLAGS='$(strip $(shell $(GO) env GOFLAGS) -trimpath $(GCFLAGS))'

build: ## Use: Compile bin/reckon
	@echo "compiling $(RECKON), which takes a few minutes the first time"
	@$(SHARED) $(GO) build -ldflags "$(STAMP)" -o $(RECKON) .

# Lists the targets whose rule ends in "## GROUP: TEXT".
help:
	@for group in Use Test Maintain; do echo "$$group:"; \
	  awk -F ':.* ## '$$group': ' 'NF == 2 { printf "  %-17s %s\n", $$1, $$2 }' Makefile; done

# Cross-compiles, for example bin/darwin-arm64/reckon. Go decides what is out of date.
bin/%/reckon: FORCE
	@echo "compiling $@"
	@$(SHARED) GOOS=$(word 1,$(subst -, ,$*)) GOARCH=$(word 2,$(subst -, ,$*)) $(GO) build -ldflags "$(STAMP)" -o $@ .
FORCE:

drill: build ## Use: Run the default drill on a temporary cluster
	$(RECKON) run default

# Runs real pods, istiod and Argo Rollouts in containers. It needs a container engine, and builds
# the images that it cannot pull (docs/kind.md).
drill-kind: build ## Use: Run a drill on real pods; needs a container engine
	$(RECKON) run kind

# The test tier: quick, long or wide (docs/contributing.md).
TIER = quick
$(if $(filter quick long wide,$(TIER)),,$(error TIER=$(TIER): expected quick, long or wide))
export RECKON_TEST_TIER = $(TIER)

# Builds the binaries for the integration tests, or takes them from the cache.
components: build
	$(RECKON) build --into $(COMPONENTS) etcd kwok kubernetes argo-rollouts $(if $(filter quick,$(TIER)),,istiod prometheus traefik traffic)
	$(if $(filter quick,$(TIER)),,$(RECKON) build argo-rollouts@v1.9.2)
	$(if $(filter wide,$(TIER)),$(RECKON) build --into $(COMPONENTS)/v2.34.0 prometheus@v2.34.0)
	$(if $(filter wide,$(TIER)),$(RECKON) build --into $(COMPONENTS)/linked kubernetes@$$($(GO) list -m -f '{{.Version}}' k8s.io/kubernetes))

# The additional components that kind clusters need.
kind-components: build
	$(RECKON) build kind-node istiod argo-rollouts traffic

# The kind node image. Building it needs root (docs/kind.md).
kind-node: build
	$(RECKON) build kind-node

# Tests wait for conditions, so only a hang reaches the timeout. Vet is off because `make lint` runs
# it, and it would analyze all dependencies again. Property tests use a fixed seed; RAPID_SEED=0
# picks a random one.
export RAPID_SEED ?= 1
# Selects the sample of the recordings and of slow test cases; 0 to 7 repeats a selection.
RECKON_TEST_SAMPLE ?= $(shell git rev-list --count HEAD 2>/dev/null)
export RECKON_TEST_SAMPLE
TEST = $(GO) test -vet off -timeout $(if $(filter wide,$(TIER)),4h,1h)
WITH_COMPONENTS := RECKON_TEST_BINARIES=$(COMPONENTS) RECKON=$(CURDIR)/$(RECKON)

# The quick tier does not link the tests of maintainers' tools, nor those that need kind.
NOT_QUICK := %/tools/snapshot %/tools/renew %/tools/randomdrill %/gatepower/mutate %/componenttest
PACKAGES = $(if $(filter quick,$(TIER)),$(filter-out $(NOT_QUICK),$(shell $(GO) list -e -find ./...)),./...)

# Packages that start clusters go first. They mostly wait, so two more packages than cores run at
# once. In the quick tier, a property test tries 20 inputs instead of 100.
test: components ## Test: Run the quick tests, or more with TIER=long
	@$(SHARED) $(WITH_COMPONENTS) $(if $(filter quick,$(TIER)),RAPID_CHECKS=$${RAPID_CHECKS:-20}) $(TEST) -p $$(($$(nproc) + 2)) ./harness/reckontest ./harness/cli ./harness/workflow/engine $(PACKAGES)

test-wide: TIER = wide
test-wide: test ## Test: Run the wide tier, which takes hours

test-recordings: TIER = wide
test-recordings: ## Test: Judge every recording again
	$(SHARED) $(TEST) -short ./scenarios/... ./harness/workflow

RANDOM_ON ?= v1.10.1
RANDOM_SEED ?= 1
test-random: build ## Test: Run 200 random scripts on Argo Rollouts
	$(SHARED) $(GO) run ./harness/tools/randomdrill -version $(RANDOM_ON) -seed $(RANDOM_SEED) > bin/random.yaml
	$(RECKON) run bin/random.yaml --version argo-rollouts=$(RANDOM_ON)

# Measures the Argo Rollouts gate on a mutated controller. GATE_POWER takes flags, such as -seed 2 or -help.
gate-power: ## Test: Measure what a gate catches; GATE_POWER=-help lists flags
	$(SHARED) $(GO) run ./harness/tools/gatepower $(GATE_POWER)

# Runs a drill idle and beside busy loops, and counts the verdicts that differ. SOAK_DRILL may include flags
# of `reckon run`.
SOAK_DRILL ?= deployments
SOAK_REPEAT ?= 3
SOAK_LOOPS ?= 4
SOAK_RECKON ?= $(RECKON)
soak: build ## Test: Compare the verdicts of SOAK_DRILL, idle and under load
	$(SHARED) $(GO) run ./harness/tools/soak -reckon $(SOAK_RECKON) -repeat $(SOAK_REPEAT) -loops $(SOAK_LOOPS) $(SOAK_DRILL)

# Runs each fuzz test whose "directory name" matches FUZZ.
FUZZ ?= .
FUZZ_TIME ?= 10m
fuzz: ## Test: Run the fuzz tests that match FUZZ, each for FUZZ_TIME
	@$(SHARED) .ci/fuzz '$(FUZZ)' $(FUZZ_TIME)

# Runs the concurrent packages with the race detector. It does not cover the programs that they
# start.
test-race: TIER = long
test-race: components ## Test: Run concurrent packages with the race detector; needs gcc
	RECKON_TEST_BINARIES=$(COMPONENTS) $(TEST) -race ./harness/cli ./harness/workflow/campaignrun ./harness/workflow/progress ./harness/workflow/resolve ./harness/workflow/upgradegate \
	  ./harness/infra/cluster/... ./harness/infra/component/... ./harness/infra/requestmetrics \
	  ./harness/workflow/engine ./harness/infra/process ./harness/recording/recorder ./harness/recording ./harness/scenario/driver ./harness/workflow/scheduler ./harness/infra/toolchain ./harness/infra/traffic/...

# Tests kind clusters and their components, one package at a time so that two cores are enough.
WITH_KIND := RECKON_TEST_KIND=$(CURDIR)/$(RECKON)
test-nodes: kind-components ## Test: Test kind clusters and their components
	$(SHARED) $(WITH_KIND) $(TEST) -p 1 -count 1 ./harness/infra/cluster/kind ./harness/infra/component/componenttest

# Tests `reckon test --real-images`. Other load can make its requests time out.
test-real-images: kind-components ## Test: Test reckon test --real-images; needs an idle machine
	$(SHARED) $(WITH_KIND) $(TEST) -count 1 -run TestRealImagesOnRealPods .

# Also runs drills on real pods, the user's own images, the Go API on kind, and a campaign as a Job.
test-kind: TIER = wide
test-kind: test-nodes ## Test: Run all tests that need a container engine
	$(SHARED) $(WITH_KIND) $(TEST) -p 1 -count 1 -run Pods ./harness/workflow/engine .
	$(SHARED) $(WITH_KIND) $(TEST) -count 1 -run EndToEndOnKind ./drills
	$(SHARED) $(WITH_KIND) $(TEST) -count 1 -run AsAJob ./harness/cli

# Refreshes the pinned digests of all releases that the built-in drills use.
VERSIONS = $(sort $(shell grep -hoE $(1) drills/*.yaml))
digests: build ## Maintain: Refresh the pinned digests of releases
	rm -rf bin/digests
	$(RECKON) build --cache bin/digests --source release etcd kwok kubernetes argo-rollouts \
	  $(addprefix kubernetes@,$(call VERSIONS,'v1\.3[0-9]\.[0-9]+')) $(addprefix argo-rollouts@,$(call VERSIONS,'v1\.([7-9]|1[0-9])\.[0-9]+'))
	sort -k2 bin/digests/releases.sha256 > harness/infra/toolchain/pins/releases.sha256

EVERY ?= 1
snapshot: ## Test: Compare the offline output with that of the commit BASE
	@$(SHARED) $(GO) run -ldflags '-s -w' ./harness/tools/snapshot -base '$(BASE)' -only '$(ONLY)' -every '$(EVERY)'

unit: ## Test: Run the tests that need no cluster
	$(SHARED) $(TEST) -short ./...

lint: ## Test: Run gofmt, vet and staticcheck
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "gofmt would change:"; echo "$$out"; exit 1; fi
	$(SHARED) $(GO) vet ./...
	$(SHARED) $(GO) tool staticcheck ./...

# Not part of lint, because it compiles all dependencies a second time.
lint-macos: ## Test: Run vet for macOS
	$(SHARED) GOOS=darwin GOARCH=arm64 $(GO) vet ./...

bench: TIER = long
bench: components ## Test: Run the benchmarks
	$(SHARED) $(WITH_COMPONENTS) $(TEST) -p 1 -run '^$$' -bench . -benchtime 1x ./...

# The same drill as in .github/workflows/nightly.yml.
nightly: ## Maintain: Run the nightly drill
	.ci/nightly

pages: ## Maintain: Regenerate the reference pages in docs
	$(SHARED) $(TEST) ./harness/cli ./scenarios/argorollouts/rolloutscript -run TestPages -update

# Draws docs/images/rollback-timeline.svg from a committed recording.
pictures: ## Maintain: Redraw the picture in the README
	$(SHARED) $(TEST) ./harness/cli -run TestPictures -update

# Regenerates the pages that come from committed recordings: catalogue, track record, gates and the
# list of recordings.
track-record: TIER = long
track-record: ## Maintain: Regenerate the pages in results
	$(SHARED) $(TEST) ./scenarios -run 'TestTrackRecord|TestCatalogue|TestBaselinesPage|TestExpectedResults' -update
	$(SHARED) $(TEST) ./harness/cli -run TestGatePages -update

# After an intended change of a model: judges all recordings and stores the results that changed.
expected-results: ## Maintain: Store the results that a model change has changed
	$(SHARED) $(TEST) ./scenarios -run 'TestBaselines$$' -update
	$(MAKE) track-record

# Renews the recordings in results/baselines (see its README). A committed recording is kept if the
# new run has the same result.
baselines: baselines-rollouts baselines-kubernetes baselines-istiod baselines-istiod-kind baselines-kind ## Maintain: Record all drills again; baselines-GROUP records one group

baselines-%: build
	.ci/baselines $*
	$(SHARED) $(GO) run ./harness/tools/renew bin/baselines
	$(MAKE) track-record

clean: build ## Use: Remove leftover clusters, bin and the results of your runs
	$(RECKON) clean
	rm -rf bin results/runs results/campaigns results/nightly

PREFIX ?= /usr/local

# Installs the existing binary, so that `make build && sudo make install` compiles nothing as root.
install: | $(RECKON) ## Use: Install reckon and its shell completions in PREFIX (/usr/local)
	install -d $(DESTDIR)$(PREFIX)/bin $(addprefix $(DESTDIR)$(PREFIX)/share/,bash-completion/completions zsh/site-functions fish/vendor_completions.d)
	install -m 755 $(RECKON) $(DESTDIR)$(PREFIX)/bin/reckon
	$(RECKON) completion bash > $(DESTDIR)$(PREFIX)/share/bash-completion/completions/reckon
	$(RECKON) completion zsh > $(DESTDIR)$(PREFIX)/share/zsh/site-functions/_reckon
	$(RECKON) completion fish > $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/reckon.fish

$(RECKON):
	$(MAKE) build

# Archives, Debian package and image, in bin/dist (docs/install.md). CROSS lists the platforms
# that get an archive in addition to this machine's.
CROSS ?= darwin-arm64 linux-arm64
dist: build ## Use: Build archives, a Debian package and an image in bin/dist
	$(SHARED) CROSS='$(CROSS)' .ci/dist
