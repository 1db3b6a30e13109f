# Entry points for developers. CMake (CMakePresets.json) does the work.
.PHONY: all with-tests dist image demo test test-unit test-slow judge-samples test-fresh test-dist test-streams test-matrix test-scale test-faults test-seeds test-lab test-containers test-kubernetes sweep bench bench-disruption bench-distance bench-machines bench-helm bench-controller bench-distance-helm bench-rehearsal sanitize docs lint format clean

# Both programs, in build/: natsctl, and releases/VERSION/nats-broker.
all: build/build.ninja
	@cmake --build --preset release --target brokers installed_files

# The same, and the tests.
with-tests: build/build.ninja
	@cmake --build --preset release

build/build.ninja: CMakeLists.txt CMakePresets.json
	@.ci/install-packages build
	@cmake --preset release >/dev/null

# The static programs as archives, .deb and .rpm, in dist/. ARCHITECTURES=amd64 builds only one of the two.
dist:
	@.ci/install-packages dist
	@packaging/dist

# The same, and the container images.
image: dist
	@packaging/image

# The tutorial: two servers, a subscriber, traffic, an upgrade through a temporary third server.
demo: build/build.ninja
	@cmake --build --preset release --target natsctl brokers
	@examples/two-nodes-local/demo

# The tests for every change. They need no root. Three run per processor, since they often wait for servers.
test: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@tests/support/get-promtool
	@ctest --preset release -j $$((3 * $$(nproc))) -LE 'lab|containers|kubernetes' -E '_tests:slow: '

# The end-to-end tests that `make test` leaves out. They take a quarter of an hour.
test-slow: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@ctest --preset release -j $$((3 * $$(nproc))) -R '_tests:slow: .*($(or $(ONLY),.))' --no-tests=error

# Only the unit tests of natsctl, in two minutes.
test-unit: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@tests/support/get-promtool
	@ctest --preset release -j $$((4 * $$(nproc))) -L unit $(if $(ONLY),-R '$(ONLY)')

# Damages streams on real servers, and records the samples with which the unit tests check the judge of replicas.
judge-samples: with-tests
	@tests/support/get-nats-servers
	@build/tests/cluster/cluster_tests --no-skip -tc='record the samples'

# `make demo` and `make test` of the last commit on a fresh Debian 12 and 13, as an ordinary user. Needs root.
test-fresh:
	@.ci/install-packages lab
	@tests/fresh/run bookworm
	@tests/fresh/run trixie

# Installs and uses the files in dist/ on fresh systems, and builds them again. Needs root. CHECKS='rpm image' selects checks.
test-dist: image
	@.ci/install-packages test-dist lab containers
	@tests/support/get-nats-servers
	@tests/dist/run $(CHECKS)

# Upgrades and failures of systemd hosts behind ssh. Needs root. ONLY='some|cases' selects tests, here and below.
test-lab: with-tests
	@.ci/install-packages test lab
	@tests/support/get-nats-servers
	@tests/lab/lab sweep
	@tests/lab/fleet sweep
	@tests/lab/rootfs
	@ctest --preset release -L lab $(if $(ONLY),-R '$(ONLY)') --no-tests=error

# Upgrades and failures of containers in a private Docker and Podman. Needs root.
test-containers: with-tests
	@.ci/install-packages test containers lab
	@tests/support/get-nats-servers
	@tests/lab/lab sweep
	@tests/containers/engine sweep
	@ctest --preset release -L containers $(if $(ONLY),-R '$(ONLY)') --no-tests=error

# Upgrades and failures of a Helm release in a private Kubernetes. Needs root and micromamba. NATS_CHART names the official chart.
# With NATSCTL_TEST_CONTEXT=kind-kind, the tests use that cluster instead, one at a time, and need neither.
test-kubernetes: with-tests
	@.ci/install-packages test $(if $(NATSCTL_TEST_CONTEXT),,kubernetes)
	@tests/support/get-nats-servers
	@$(if $(NATSCTL_TEST_CONTEXT),,tests/kubernetes/cluster sweep)
	@ctest --preset release -L kubernetes -j $(if $(NATSCTL_TEST_CONTEXT),1,$$(nproc)) $(if $(ONLY),-R '$(ONLY)') --no-tests=error

# Upgrades with faults: natsctl keeps its invariants, and planted defects are detected. It takes eight minutes.
test-faults: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@cmake --build --preset release --target defects_tests
	@build/tests/faults/defects_tests

# 500 upgrades with faults on nats-broker and 50 on real servers. It takes about 50 minutes.
test-seeds: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@tests/faults/seeds build broker 1 250
	@tests/faults/seeds build broker-temp 251 250
	@tests/faults/seeds build 2.9 1 25
	@tests/faults/seeds build 2.10 26 25

# What rehearsals with SIZES nodes cost, each until DEADLINE at most.
SIZES = 3 9 27 81 100
DEADLINE = 45s
bench-rehearsal: build/build.ninja
	@cmake --build --preset release --target rehearsal_scale
	@SIZES='$(SIZES)' DEADLINE='$(DEADLINE)' build/tests/e2e/rehearsal_scale

# natsctl's time and memory with 100,000 consumers and with 100 nodes, against the fake cluster. It takes half a minute.
test-scale: with-tests
	@build/tests/checks/checks_tests -ts='checks: scale' --no-skip

# Streams stay online through upgrades from 2.9 to the newest release, rollbacks and aborts. It takes a quarter of an hour.
test-streams: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@build/tests/e2e/e2e_tests --no-skip -ts='e2e: streams*'

# Upgrades and rollbacks between the real releases of every series; writes docs/compatibility.md. It takes a quarter of an hour.
# ONLY=2.12.15-2.14.5,path selects rows, and writes nothing.
test-matrix: build/build.ninja
	@cmake --build --preset release --target release_matrix
	@ONLY='$(ONLY)' build/tests/e2e/release_matrix

# Kills natsctl at every journal event, each in a separate upgrade. It takes half an hour.
sweep: with-tests
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@cmake --build --preset release --target kill_sweep
	@seq 4 | xargs -P 4 -I N build/tests/e2e/kill_sweep --first=N --last=N

# Compares nats-broker with nats-server, measures natsctl, and writes the tables of tests/bench/README.md.
bench: build/build.ninja
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@cmake --build --preset release --target bench natsctl_bench
	@build/tests/bench/bench --write
	@build/tests/bench/natsctl/natsctl_bench --write

# What a round trip of 100 ms costs; writes its table in tests/e2e/bench/README.md. Needs root, and takes four minutes.
bench-distance: build/build.ninja
	@.ci/install-packages test lab
	@tests/support/get-nats-servers
	@tests/lab/rootfs
	@cmake --build --preset release --target distance_bench
	@build/tests/e2e/distance_bench

# The pauses of streams during reboots and a replacement, and the time to move 2 GB. Needs root, and takes five minutes.
bench-machines: with-tests
	@.ci/install-packages test lab
	@tests/support/get-nats-servers
	@tests/lab/rootfs
	@build/tests/lab/lab_tests --no-skip -ts='lab: benchmark'

# What clients notice of manual upgrades and of natsctl; writes the tables of tests/e2e/bench/README.md. Takes two hours.
bench-disruption: build/build.ninja
	@tests/support/get-nats-servers
	@cmake --build --preset release --target disruption_bench
	@build/tests/e2e/disruption_bench $(if $(ONLY),-tc='$(ONLY)'); missed=$$?; \
	  $(if $(findstring helm,$(or $(ONLY),helm)),$(MAKE) -s bench-helm &&) exit $$missed

# The tables about the Helm chart, which need what test-kubernetes needs. They take 15, 10 and 7 minutes.
bench-helm bench-controller bench-distance-helm: build/build.ninja
	@.ci/install-packages test kubernetes
	@tests/support/get-nats-servers
	@cmake --build --preset release --target kubernetes_tests
	@build/tests/kubernetes/kubernetes_tests --no-skip -tc=$(@:bench-%=%) || [ $$? -eq 77 ]

# The tests with the address, undefined behavior and thread sanitizers.
sanitize:
	@.ci/sanitize

# Generates the references in docs/reference from the tables of natsctl.
docs: build/build.ninja
	@cmake --build --preset release --target docs_tests cluster_tests
	@DOCS_UPDATE=1 build/tests/docs/docs_tests
	@DOCS_UPDATE=1 build/tests/cluster/cluster_tests -tc='the manual lists*'

# Checks formatting and runs static analysis; `make format` fixes the formatting.
lint:
	@.ci/lint

format:
	@.ci/install-packages lint
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-14 -i

clean:
	@rm -rf build build-* dist
