# natsctl: the words a person types. CMake (CMakePresets.json) does the work.
.PHONY: all demo test test-faults test-lab test-containers test-kubernetes sweep bench bench-disruption sanitize lint format clean

# Both programs, in build/: natsctl, and releases/VERSION/nats-broker.
all: build/build.ninja
	@cmake --build --preset release

build/build.ninja: CMakeLists.txt CMakePresets.json
	@.ci/install-packages build
	@cmake --preset release >/dev/null

# The tutorial: two servers, a subscriber, traffic, an upgrade through a temporary third server.
demo: build/build.ninja
	@cmake --build --preset release --target natsctl brokers
	@examples/two-nodes-local/demo

# Every test, those with real nats-servers and real clients too; four to a processor, since they mostly wait for servers.
test: all
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@ctest --preset release $(AGAIN) -j $$((4 * $$(nproc))) -LE 'lab|containers|kubernetes'

# Whole upgrades of hosts with systemd behind ssh, and what befalls them. As root: it boots three hosts. ONLY='some|cases' has
# those alone, here and below.
test-lab: all
	@.ci/install-packages test lab
	@tests/support/get-nats-servers
	@tests/lab/lab sweep
	@tests/lab/fleet sweep
	@ctest --preset release $(AGAIN) -L lab $(if $(ONLY),-R '$(ONLY)') --no-tests=error

# The same of containers: it starts a Docker and a Podman of its own, as root.
test-containers: all
	@.ci/install-packages test containers lab
	@tests/support/get-nats-servers
	@tests/lab/lab sweep
	@tests/containers/engine sweep
	@ctest --preset release $(AGAIN) -L containers $(if $(ONLY),-R '$(ONLY)') --no-tests=error

# The same of a StatefulSet: it starts a Kubernetes of its own, as root, and builds it before, once, in five minutes.
test-kubernetes: all
	@.ci/install-packages test kubernetes
	@tests/support/get-nats-servers
	@tests/kubernetes/build >/dev/null
	@tests/kubernetes/cluster sweep
	@ctest --preset release $(AGAIN) -L kubernetes --no-tests=error

# Rehearsals with faults: natsctl keeps its invariants, and planted defects are detected. It takes a quarter of an hour.
test-faults: all
	@.ci/install-packages test
	@cmake --build --preset release --target defects_tests
	@build/tests/faults/defects_tests

# natsctl killed at every record of its journal, each in an upgrade of its own. It takes half an hour.
sweep: all
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@cmake --build --preset release --target kill_sweep
	@build/tests/rehearsal/kill_sweep

# nats-broker beside real nats-servers, and what natsctl itself costs; writes the tables of
# tests/bench/README.md.
bench: build/build.ninja
	@.ci/install-packages test
	@tests/support/get-nats-servers
	@cmake --build --preset release --target bench natsctl_bench
	@build/tests/bench/bench --write
	@build/tests/bench/natsctl/natsctl_bench --write

# What clients notice of manual upgrades and of natsctl; writes the tables of tests/rehearsal/bench/README.md. Takes 45 minutes.
bench-disruption: build/build.ninja
	@tests/support/get-nats-servers
	@cmake --build --preset release --target disruption_bench
	@build/tests/rehearsal/disruption_bench $(if $(ONLY),-tc='$(ONLY)')

# The tests again, with the compiler watching memory, undefined behaviour and threads.
sanitize:
	@.ci/sanitize

# Style and static analysis; `make format` mends the first.
lint:
	@.ci/lint

format:
	@.ci/install-packages lint
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-14 -i

clean:
	@rm -rf build build-*
