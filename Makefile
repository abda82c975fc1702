# Every target needs only Go, except race (a C compiler), cross (that and qemu-user), found (strace), accept (npm), archive
# (GoReleaser) and those that run native examples (the packages of .ci/tools).
# A check whose tool is missing is skipped with a message; with CI=true in the environment it fails instead.

SHELL    := bash
GO       ?= go
FUZZTIME ?= 10s
SEEDS    ?= 1-10000

.PHONY: test long all-tests module-tests vet fresh-sweep all-examples
.PHONY: compat lint vulnerabilities race cross cross-models cross-programs fuzz bench soak mutants mistakes realworld \
	reach accept shots examples workflows nightly cross-examples found exhaustive stories benchmarks-run archive follow-archive

# Slow tests carry a mark of package internal/testkit/testtier. test runs the unmarked tests, long those marked Long, and all-tests every
# test, with fresh seeds for the property tests. A higher GOGC saves a third of their time. Scenarios run 5 seeds in test and
# otherwise 200, which is enough to demand every "sometimes".
GOTEST   = CGO_ENABLED=0 GOGC=400 $(GO) test -vet=off -timeout 90m
PACKAGES = $$($(GO) list ./... | grep -v /internal/compat$$)
test: export SEEDBED_SEEDS ?= 1-5
test:
	SEEDBED_TEST_TIER=quick $(GOTEST) $(PACKAGES)

# long selects its tests by name, so that it does not repeat the quick ones. The docs take longest, so they start first.
long: files = $(shell grep -rlF testtier.Long --include='*_test.go' --exclude-dir={realworld,testdata,compat,scenarios} .)
long: names = $(shell awk -F '[ ()]' '/^func / { name = $$2 } /testtier\.Long/ { print name }' $(files) | sort -u | paste -sd '|' -)
long:
	@SEEDBED_TEST_TIER=long $(GOTEST) -run '^($(names))$$' ./internal/docs/ $(sort $(dir $(files)))
	SEEDBED_TEST_TIER=long $(GOTEST) ./scenarios/...

all-tests: export RAPID_SEED ?= 0
all-tests: export SEEDBED_TEST_TIER = nightly
all-tests: accept module-tests
	$(GOTEST) -count=1 $(PACKAGES)

# The tests of the other modules. Those of sdk build and run the command, whose sources go test's cache does not track.
module-tests:
	$(GO) -C sdk vet -tags seedbed ./...
	$(GO) -C sdk test -count=1 ./...
	$(GO) -C realworld/engines test ./client ./store
	$(GO) -C realworld/etcdraft test
	$(GO) -C realworld/template test

# All releases keep working: programs, command lines, JSON and files.
compat:
	CGO_ENABLED=0 $(GO) test -timeout 40m ./internal/compat

# The linters of .golangci.yml, on code that is newer than the first release. A shallow clone lacks that commit.
lint:
	@released=$$(cat internal/compat/released); \
	if git cat-file -e "$$released" 2>/dev/null || git fetch --quiet --unshallow; then \
		set -x; $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 run --new-from-rev="$$released" ./...; \
	else \
		echo "SKIPPED: lint needs commit $$released, and this clone has no history; git fetch --unshallow brings it"; \
	fi

# archive builds the release archives in dist/release. follow-archive follows the README and the tutorials in this platform's archive.
archive:
	goreleaser release --snapshot --clean
follow-archive:
	CGO_ENABLED=0 $(GO) test -count=1 -v -timeout 40m ./internal/docs -run '^TestReleaseArchive$$' \
		-archive "$(CURDIR)"/dist/release/seedbed_*_$$($(GO) env GOOS)_$$($(GO) env GOARCH).tar.gz

# The GitHub workflows.
workflows:
	CGO_ENABLED=0 $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

# The checks that are too slow for each change. They take hours; .github/workflows/nightly.yml runs them side by side.
nightly: all-tests all-examples race fresh-sweep cross-models cross-examples fuzz mutants found exhaustive stories benchmarks-run

# go vet on all code; lint runs it only on new code.
vet:
	CGO_ENABLED=0 $(GO) vet ./...

# Each commit tries seeds of its own.
fresh-sweep:
	$(GO) run ./cmd/seedbed sweep --for 10m --seed-from "$$(git rev-parse HEAD)"

# Every bug in docs/bugs/bugs.yaml still reproduces, from its plan and natively. The native tests need Linux and strace.
found:
	.ci/found
	$(GO) run ./cmd/seedbed run --plan realworld/etcd/revoked-lease-renewed.json | grep "^--- FAIL.*and renewed it"
	@if command -v strace >/dev/null || [ "$$CI" = true ]; then \
		set -x; $(GO) run ./tools/bugs native; \
	else \
		echo "SKIPPED: the native reproductions need strace, and there is none"; \
	fi
	$(GO) -C realworld/etcdraft test -count=1 ./found

# Replaces the plans that no longer show their bugs. ONLY=REGEXP selects bugs, and BUDGET is the CPU time for each plan.
BUDGET ?= 10m
.PHONY: renew-plans
renew-plans:
	$(GO) run ./tools/bugs -budget $(BUDGET) renew '$(value ONLY)'

# Exhaustive searches find the known bugs of storage engines, and complete on correct code.
exhaustive:
	.ci/exhaustive

# The recordings with which explanations are tested still match their mutants.
stories:
	$(GO) run ./tools/mistakes -check

# Every benchmark still runs.
benchmarks-run:
	$(GO) test ./scenarios/... ./checkers ./sim ./guest ./wal ./netsim -run '^$$' -bench . -benchtime 1x -skip 'Gossip/.*/nodes=1000000'
	$(GO) run ./tools/bench -turns 1 overhead edit
	$(native) $(GO) run ./tools/bench -turns 1 -native-seeds 20 native native-sweeps outbox

# Known vulnerabilities in dependencies. Without a network, VULNDB may name a copy of the database: file:///DIRECTORY.
VULNDB ?= https://vuln.go.dev
vulnerabilities:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db $(VULNDB) ./...

# The packages that start goroutines, under the race detector. Scenarios run few seeds: each run uses one goroutine, so more
# seeds add no concurrency.
RACE      ?= ./campaign ./guest ./harness/... ./live ./sim ./simtest ./trace
RACE_TIER ?= long
race:
	@if command -v "$$($(GO) env CC)" >/dev/null; then \
		set -x; SEEDBED_TEST_TIER=$(RACE_TIER) SEEDBED_SEEDS=1-4 CGO_ENABLED=1 $(GO) test -race -short -timeout 40m $(RACE); \
	elif [ "$$CI" = true ]; then \
		echo "race: the race detector needs a C compiler, and there is none" >&2; exit 1; \
	else \
		echo "SKIPPED: the race detector needs a C compiler, and there is none"; \
	fi

# The exports, read by the tools that they are for. npm installs those from a lock file: 200 MB.
accept:
	@if command -v npm >/dev/null; then \
		set -ex; npm ci --no-audit --no-fund --loglevel=error --prefix export/testdata/accept; \
		SEEDBED_TEST_TIER=nightly $(GO) test -count=1 -v -run '^TestReadersAccept$$' ./export; \
	elif [ "$$CI" = true ]; then \
		echo "accept: the readers need npm, and there is none" >&2; exit 1; \
	else \
		echo "SKIPPED: the readers need npm, and there is none"; \
	fi

# Which libraries and servers work on a node, as docs/reference/what-works.md tells. ONLY=REGEXP runs some of them.
reach:
	$(GO) run ./tools/reach -only '$(ONLY)'

# Pictures of three failures, in docs/shots. They need chromium.
shots:
	$(GO) run ./tools/shots

# The example specs: those in which seeds rarely or never find a bug, and those in which many do.
SOUND := $(patsubst %,realworld/%.yaml,raftkv/seedbed raftkv/members gateway/seedbed grpcstore/eventual nats/seedbed limits/seedbed \
	memberlist/seedbed memberlist/broadcasts workflows/seedbed engines/bbolt engines/etcdwal engines/goleveldb engines/pebble engines/rosedb-fresh)
SOUND += $(patsubst %,realworld/kafka/%.yaml,ledger outbox invoices payments sarama sarama-transactions kafka-go)
ETCD  := realworld/etcd/seedbed.yaml realworld/etcd/upgrade.yaml # sound too, but each run takes seconds
FOUND := $(patsubst %,realworld/%.yaml,engines/badger engines/raftwal engines/rosedb engines/tidwall)
SOUND += $(patsubst %,realworld/s3/%.yaml,fixed sdks gocloud litestream)

# The examples with native programs, which need linux/amd64 and the packages of .ci/tools; the second list those of ".ci/tools nightly".
NATIVE         := $(patsubst %,realworld/%/seedbed.yaml,redis postgres sqlite)
OUTBOX         := realworld/outbox/outbox.yaml
NATIVE_NIGHTLY := $(patsubst %,realworld/%/seedbed.yaml,zookeeper python rust mariadb postgres/cdc postgres/river redis/asynq)
NATIVE_NIGHTLY += $(wildcard realworld/postgres/isolation/*.yaml)
ifeq ($(shell uname -sm),Linux x86_64)
native =
else
native = @echo SKIPPED, since native programs need linux/amd64:
endif

RUSTC ?= rustc
realworld/rust/server: realworld/rust/server.rs
	$(native) $(RUSTC) --edition 2021 -O -o $@ $<

# The sound examples that take longest to compile.
LARGE := $(patsubst %,realworld/%.yaml,workflows/seedbed engines/pebble engines/etcdwal s3/sdks s3/gocloud s3/litestream \
	kafka/sarama kafka/sarama-transactions kafka/kafka-go)

# Some seeds of each example, twice: runs must be equal, and valid where nothing is known to be wrong.
examples:
	$(GO) run ./tools/cross -here -sound -seeds 5 -plans 100 $(filter-out $(LARGE),$(SOUND))
	$(GO) run ./tools/cross -here -seeds 5 -plans 100 $(FOUND)
	$(native) $(GO) run ./tools/cross -here -sound -seeds 3 -plans 100 $(NATIVE)
	$(native) $(GO) run ./tools/cross -here -sound -seeds 2 -plans 100 $(OUTBOX)
all-examples: examples durability realworld/rust/server
	$(GO) run ./tools/cross -here -sound -seeds 5 -plans 100 $(LARGE) $(ETCD)
	$(native) $(GO) run ./tools/cross -here -sound -seeds 10 -plans 100 $(NATIVE) $(OUTBOX) $(NATIVE_NIGHTLY)

# With an unsafe setting, each native example shows its bug, which is shrunk and explained. ONLY=REGEXP selects some.
.PHONY: durability
durability:
	$(native) .ci/durability '$(ONLY)'

# The hashes of seeds and plans, across builds, settings, Go releases and CPU architectures. Models take minutes, and real programs many hours.
# Native examples skip the other architecture, and the other Go release, which would compile other programs.
cross: cross-models cross-programs
cross-models:
	$(GO) run ./tools/cross
cross-examples:
	$(GO) run ./tools/cross -seeds 5 -plans 1000 $(SOUND) $(ETCD) $(FOUND)
	$(native) $(GO) run ./tools/cross -skip 'GOARCH|^go1' -seeds 5 -plans 1000 $(NATIVE)
	for release in v3.6.1 v3.7.5; do $(GO) run ./cmd/seedbed run realworld/etcd/full.yaml@with=server/v3:$$release --seed 1 || exit; done
cross-programs:
	$(GO) run ./tools/cross -seeds 100 -plans 1000 $(SOUND) $(ETCD) $(FOUND)

# Each fuzz target for a while, or every third one with TURN=0, 1 or 2. Shrinking what is new but harmless would eat most of it. A
# target that failed because its time was up, with no failing input, has met a race in Go's coordinator (go.dev/issue/75804), and is run
# again.
fuzz:
	@set -o pipefail; log=$$(mktemp); trap 'rm -f "$$log"' EXIT; \
	grep -rHo '^func Fuzz[A-Za-z0-9]*' --include='*_test.go' --exclude-dir=testdata . | sort | sed 's|/[^/]*:func | |' | \
	awk '"$(TURN)" == "" || NR % 3 == "$(TURN)"' | \
	while read -r package target; do \
		for try in 1 2 3; do \
			echo "$$package $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x "$$package" 2>&1 | tee "$$log" && break; \
			[ $$try -lt 3 ] && grep -q '^ *context deadline exceeded$$' "$$log" && ! grep -q 'Failing input' "$$log" || exit 1; \
		done; \
	done

# The benchmarks, beside their baselines. ONLY=TOPIC selects some, and BENCHFLAGS=-h lists the options.
bench:
	$(GO) run ./tools/bench $(BENCHFLAGS) $(ONLY)

# No finding in very many seeds of the models that are meant to be right.
soak:
	$(GO) run ./cmd/seedbed sweep raft/kv raft/log raft/election --seeds $(SEEDS)

# The CPU time to find rare bugs, with and without automatic aiming. ONLY=REGEXP selects some.
.PHONY: rare-bugs
rare-bugs:
	$(GO) run ./tools/rarebugs -only '$(ONLY)'

# Records the mutants' runs with which explanations are tested.
mistakes:
	$(GO) run ./tools/mistakes

# The number of seeds needed to detect each injected bug. docs/explanation/mutants.md summarizes the report.
mutants:
	mkdir -p artefacts
	$(GO) run ./cmd/seedbed mutants --write artefacts/mutants.md

# Published bugs of old versions of etcd's Raft, found by ordinary sweeps, as docs/bugs/etcd-raft.md tells. ONLY=REGEXP looks for some of them.
realworld:
	$(GO) -C realworld/etcdraft run ./found -only '$(ONLY)'
	$(GO) run ./tools/bugs table
