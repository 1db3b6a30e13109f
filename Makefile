# Entry points for developers; `make help` lists them. CMake (CMakePresets.json) does the work.
.PHONY: all help install demo test test-system test-lab test-containers test-kubernetes test-long sanitize bench dist image generate lint format clean

PREFIX = $(HOME)/.local
BUILD = cmake --build --preset dev --target natsctl brokers
CTEST = ctest --preset dev --no-tests=error $(if $(ONLY),-R '$(ONLY)') $(if $(JUNIT),--output-junit '$(JUNIT)')
# Three tests run per processor, since they often wait for servers.
PARALLEL = -j $$((3 * $$(nproc)))

all: build-release/build.ninja ## Build optimized natsctl and nats-broker, in build-release/
	@[ -x build-release/natsctl ] || echo "Building natsctl, which takes about $$((30 / $$(nproc) + 1)) min on $$(nproc) cores."
	@cmake --build --preset release --target brokers installed_files

install: all ## Install natsctl into ~/.local, or into PREFIX
	@cmake --install build-release --component natsctl --prefix '$(PREFIX)' >/dev/null
	@echo 'Installed $(PREFIX)/bin/natsctl, with its man pages and completions.'
	@case ":$$PATH:" in *':$(PREFIX)/bin:'*) ;; *) echo 'Add it to your PATH: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

help: ## List the targets
	@awk -F ':.* ## ' '/^[a-z-]+:/ && NF == 2 { printf "  %-16s %s\n", $$1, $$2 }' Makefile
	@echo "ONLY='a|b' selects tests by name, except in test-long. CI runs .ci/run."
	@echo "JUNIT=/path/report.xml writes a JUnit report."
	@echo "The test targets install missing packages, and download nats-server."

demo: ## Upgrade a core NATS and a JetStream cluster under traffic
	@[ -x build/natsctl ] || echo "Building natsctl first, which takes about $$((10 / $$(nproc) + 1)) min on $$(nproc) cores."
	@$(MAKE) -s build/build.ninja
	@$(BUILD) demo-orders
	@examples/demo

test: build/build.ninja ## Run unit, scenario, broker and smoke tests
	@$(BUILD) unit_programs scenario_programs broker_programs fuzz_programs smoke_programs
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@tests/support/get-promtool
	@$(CTEST) $(PARALLEL) -L 'unit|scenario|broker|fuzz|smoke' -LE system

# These tests keep a processor busier, so fewer run at once. With a deadline, a random order gives each test its turn.
test-system: build/build.ninja ## Run natsctl against real local servers
	@$(BUILD) system_programs
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@$(CTEST) -j $$((2 * $$(nproc))) $(if $(NATSCTL_TEST_DEADLINE),--schedule-random) -L system -E '_tests:slow: '

test-lab: build/build.ninja ## ... against systemd hosts behind ssh (root)
	@$(BUILD) lab_programs kill_at
	@.ci/install-packages test lab
	@tests/support/get-nats-servers
	@tests/system/lab/lab sweep
	@tests/system/lab/fleet sweep
	@tests/system/lab/rootfs
	@$(CTEST) -L lab

test-containers: build/build.ninja ## ... against Docker and Podman (root)
	@$(BUILD) containers_programs kill_at
	@.ci/install-packages test containers lab
	@tests/support/get-nats-servers
	@tests/system/lab/lab sweep
	@tests/system/containers/engine sweep
	@$(CTEST) -L containers

# NATS_CHART names the official chart. With NATSCTL_TEST_CONTEXT=kind-kind, the tests use that cluster, one at a time, and need no root.
test-kubernetes: build/build.ninja ## ... against Kubernetes (root, micromamba)
	@$(BUILD) kubernetes_programs kill_at
	@.ci/install-packages test $(if $(NATSCTL_TEST_CONTEXT),,kubernetes)
	@tests/support/get-nats-servers
	@$(if $(NATSCTL_TEST_CONTEXT),,tests/system/kubernetes/cluster sweep)
	@$(CTEST) -L kubernetes -j $(if $(NATSCTL_TEST_CONTEXT),1,$$(nproc))

test-long: ## Run a long suite; SUITE=list names them
	@tests/system/long-suite $(SUITE)

sanitize: ## Run the tests with ASan, UBSan and TSan
	@.ci/sanitize $(SUITE)

bench: ## Run a benchmark; SUITE=list names them
	@tests/bench/run $(or $(SUITE),programs)

# ARCHITECTURES=amd64 builds only one of the two.
dist: ## Build static archives, .deb and .rpm, in dist/
	@.ci/install-packages dist
	@packaging/dist

image: dist ## ... and the container images
	@packaging/image

generate: build/build.ninja ## Update docs/reference and the output of the scenarios
	@$(BUILD) docs_tests cluster_tests scenario_tests setups_tests
	@SCENARIOS_UPDATE=1 build/tests/scenario/scenario_tests -ts=scenarios
	@DOCS_UPDATE=1 build/tests/unit/docs/docs_tests
	@DOCS_UPDATE=1 build/tests/unit/cluster/cluster_tests -tc='the README lists*'
	@DOCS_UPDATE=1 build/tests/system/setups/setups_tests -tc='the README lists*'

lint: ## Check the formatting, and run static analysis
	@.ci/lint

format: ## Fix the formatting
	@.ci/install-packages lint
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-22 -i

clean: ## Remove all builds
	@rm -rf build build-* dist

build/build.ninja build-release/build.ninja: CMakeLists.txt CMakePresets.json
	@.ci/install-packages build
	@cmake --preset $(if $(findstring release,$@),release,dev) >/dev/null
