# Everything here needs Go and nothing else, except race (a C compiler), cross (that and qemu-user) and accept (npm): what is
# missing is skipped, and said so. With CI=true in the environment it is a failure instead.

SHELL    := bash
GO       ?= go
FUZZTIME ?= 10s
SEEDS    ?= 1-10000

.PHONY: test long compat lint vulnerabilities race cross cross-models cross-programs fuzz bench soak mutants mistakes realworld reach accept shots examples

# The longest tests. Those of what is very large:
longest := AMillionOperations MillionSteps LongRunsAreServedByParts StepsOfLargeClustersCostNoMore LongPartitions TwentyClients FortyClients \
	LongSwaps WatchdogHasPatienceWithLargeRuns
# of very many runs or histories:
longest += ExportsAreJudgedAlike PassAgreesWithTheSearch OnceAgreesWithTheSearch QueueIsSound TransactionsOfStores RegisterTransactionsOfStores \
	WhatWorksIsValid RightNodesAreNotAccused TheSumIsThatOfOneSweep
# of studies against published figures and formulas:
longest += EpidemicAgreesWithTheTables OrdersDifferUnderOverload QueuesAreAsInTheory PaymentsAreIsolated OneFeeLogIsAKnee SwimDetectionTime \
	RoundsFollowTheLaws
# of all scenarios again:
longest += Catalogue CatalogueFaultsAreUniform WordsAreAboutFacts MessagesAreNotChanged LookingChangesNothing LogViewOfEachModel FactsAreStated \
	NothingHoldsOfNothing RemovingAFaultDisturbsNoDraw ViewsOfRecordings TenTimesTheWork
# of pages in a browser:
longest += FailureInBrowser HostilePairIsText HostileContentIsText OnePage DarkAndPrint PageReadsAsGo StepsThatAreAskedFor ServedWindows
# and those that build many programs, such as the commands in the docs:
longest += ConsoleBlocks MutantsOfAnotherModule Outside
LONGEST := Test($(shell tr ' ' '|' <<<'$(longest)'))

# All tests but the longest, and those. They make much garbage around little that lives: collecting it less often saves a third of their
# time. What go test would vet by itself is a part of what go vet has just seen. Some packages wait a lot, for a browser or for programs
# that they have started, so at least four are tested at once, and those that take longest begin first. Scenarios have their first seeds,
# and in long all 200, in which whatever may happen must have happened.
test long: export GOGC = 400
test: export SEEDBED_SEEDS ?= 1-40
test: at_once := $(shell [ "$$(getconf _NPROCESSORS_ONLN)" -ge 4 ] || echo -p=4)
test:
	CGO_ENABLED=0 $(GO) vet ./...
	CGO_ENABLED=0 $(GO) test -vet=off $(at_once) -skip '^$(LONGEST)$$' ./scenarios ./internal/compat ./cli ./report ./checkers ./guest/... ./...
long: packages = $(sort $(dir $(shell grep -rlE '^func $(LONGEST)\b' --include='*_test.go' --exclude-dir=realworld --exclude-dir=testdata .)))
long:
	CGO_ENABLED=0 $(GO) test -vet=off -run '^$(LONGEST)$$' ./internal/docs/ $(packages)
	CGO_ENABLED=0 $(GO) test -vet=off -skip '^$(LONGEST)$$' ./scenarios

# Both releases keep working: programs, command lines, JSON and files.
compat:
	CGO_ENABLED=0 $(GO) test ./internal/compat

# What linters find in code that is newer than the first release: .golangci.yml says which they are. A shallow clone lacks that
# commit, and cannot tell what is newer.
lint:
	@released=$$(cat internal/compat/released); \
	if git cat-file -e "$$released" 2>/dev/null || git fetch --quiet --unshallow; then \
		set -x; $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 run --new-from-rev="$$released" ./...; \
	else \
		echo "SKIPPED: lint needs commit $$released, and this clone has no history; git fetch --unshallow brings it"; \
	fi

# Known holes in what the project needs. VULNDB may be a copy of the database, as file:///FOLDER, where the network is closed.
VULNDB ?= https://vuln.go.dev
vulnerabilities:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db $(VULNDB) ./...

# All tests but the longest under the race detector, scenarios with few seeds: worlds are of one goroutine, and what runs at
# once is the same for any number of them. RACE may name those packages alone that do start goroutines.
RACE ?= ./...
race:
	@if command -v "$$($(GO) env CC)" >/dev/null; then \
		set -x; SEEDBED_SEEDS=1-4 CGO_ENABLED=1 $(GO) test -race -short -skip '^$(LONGEST)$$' $(RACE); \
	elif [ "$$CI" = true ]; then \
		echo "race: the race detector needs a C compiler, and there is none" >&2; exit 1; \
	else \
		echo "SKIPPED: the race detector needs a C compiler, and there is none"; \
	fi

# Exports are read by readers of other projects, which npm installs at the versions of a lock file: 200 MB.
accept:
	@if command -v npm >/dev/null; then \
		set -ex; npm ci --no-audit --no-fund --loglevel=error --prefix export/testdata/accept; \
		$(GO) test -count=1 -v -run '^TestReadersAccept$$' ./export; \
	elif [ "$$CI" = true ]; then \
		echo "accept: the readers need npm, and there is none" >&2; exit 1; \
	else \
		echo "SKIPPED: the readers need npm, and there is none"; \
	fi

# Which libraries and servers work on a node, as docs/what-works.md tells. ONLY=REGEXP runs some of them.
reach:
	$(GO) run ./internal/reach -only '$(ONLY)'

# Pictures of three failures, in docs/shots. They need chromium.
shots:
	$(GO) run ./internal/shots

# Worlds of real programs: those in which seeds seldom or never find a bug, and those in which many do.
SOUND := $(patsubst %,realworld/%.yaml,raftkv/seedbed nats/seedbed etcd/seedbed limits/seedbed memberlist/seedbed workflows/seedbed \
	engines/bbolt engines/etcdwal engines/goleveldb engines/pebble engines/rosedb-fresh)
FOUND := $(patsubst %,realworld/%.yaml,engines/badger engines/raftwal engines/rosedb engines/tidwall)

# Some seeds of each example, twice: runs must be equal, and valid where nothing is known to be wrong.
examples:
	$(GO) run ./internal/cross -here -sound -seeds 5 -plans 100 $(SOUND)
	$(GO) run ./internal/cross -here -seeds 5 -plans 100 $(FOUND)

# The hashes of seeds and plans, over builds, settings, releases of Go and processors. Models take minutes, and real programs many hours.
cross: cross-models cross-programs
cross-models:
	$(GO) run ./internal/cross
cross-programs:
	$(GO) run ./internal/cross -seeds 100 -plans 1000 $(SOUND) $(FOUND)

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

# What the project promises about speed, beside what this machine reaches. ONLY=TOPIC measures a part of it.
bench:
	$(GO) run ./internal/bench $(ONLY)

# No finding in very many seeds of the models that are meant to be right.
soak:
	$(GO) run ./cmd/seedbed sweep raft/kv raft/log raft/election --seeds $(SEEDS)

# Recordings of planted mistakes, for the test that stories name them.
mistakes:
	$(GO) run ./internal/mistakes

# How many seeds it takes to find each planted mistake, as docs/mutants.md tells.
mutants:
	$(GO) run ./cmd/seedbed mutants --write docs/mutants.md

# Published bugs of old versions of etcd's Raft, found by ordinary sweeps, as docs/etcd-raft-bugs.md tells. ONLY=REGEXP looks for some of them.
realworld:
	$(GO) -C realworld/etcdraft run ./found -only '$(ONLY)'
