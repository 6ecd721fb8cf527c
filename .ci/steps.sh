# shellcheck shell=bash disable=SC2016
# The steps of .ci/run, in the order in which they run: tier, name, timeout in seconds, counter, command.
#
# A timeout only ends a step that hangs; it leaves room for a loaded machine and empty caches. The simulators and the
# differential test run fixed seeds in the gate, so that a change fails only for its own faults. $SEED comes from the
# commit; `--all` uses it to try new seeds.

step setup programs 600 one '.ci/programs'
step setup install 600 one 'npm ci'

# Slow tests that the gate leaves to `--all`: those of the test, build and release programs, the longest, and the worst
# requests.
of_programs='tests/(differential/|fuzz/|mutants/|programs|release/(build|ci-run|scripts)|sim/inspect|support/)'
longest='tests/parity/|/(commands|backup|many-partitions|admin/verify|mirror/mirror|memory-estimate)[.]slow'
worst='worst-(requests|listings)'

step gate test 1200 jest 'npm test'
# Also fetches Kafka's jars, before two steps that run side by side need them.
step gate configs 600 suites 'npm run -s differential -- configs --seed 1'
overlap configs first-steps
step gate test-slow 900 jest "npm run -s test:slow -- --testPathIgnorePatterns '$of_programs|$longest|$worst'"
step gate first-steps 300 suites 'npm run -s compat -- tutorials first-steps'

# The clients and the differential test mostly wait, so they run beside steps whose results do not depend on timing.
step gate clients 2400 suites 'npm run -s compat -- kafkajs kcat librdkafka franz-go kafka-go java prometheus'
overlap clients cost
step gate differential 1800 suites 'npm run -s differential -- --seed 2'
overlap differential cost
step gate check 600 one 'npm run -s check'
step gate package 300 one '.ci/package'
step gate fuzz 300 one 'npm run -s fuzz -- frames --oracle --count 50000 --seed $SEED'
step gate fuzz-unauthenticated 300 one 'npm run -s fuzz -- unauthenticated --oracle --frames 25000 --seed $SEED'
# With so few seeds, a second worker would spend most of its time compiling the broker's code.
step gate sim-brokers 900 seeds 'npm run -s sim -- brokers --seeds 15 --workers 1'
step gate sim-shares 600 seeds 'npm run -s sim -- shares --seeds 2 --workers 1'
step gate sim-storage 600 seeds 'npm run -s sim -- storage --seeds 120 --workers 1'
step gate sim-liveness 600 seeds 'npm run -s sim -- liveness --seeds 5 --workers 1'
step gate sim-operator 600 seeds 'npm run -s sim -- operator --seeds 6 --workers 1'
step gate sim-raft 300 seeds 'npm run -s sim -- raft --seeds 400'
step gate sim-partition 300 seeds 'npm run -s sim -- partition --seeds 25'
step gate sim-links 300 seeds 'npm run -s sim -- links --seeds 20'
step gate sim-transactions 300 seeds 'npm run -s sim -- transactions --seeds 20'
step gate cost 600 one 'npm run -s bench -- cost'

# So do the live clients and the upgrade.
step gate live-clients 1500 suites 'npm run -s compat -- live-clients --setups plain1,live1 --steps reset,advance,restore-backlog,cluster-restore'
overlap live-clients chaos-storage
step gate upgrade 1800 suites 'npm run -s chaos -- upgrade --from f9bbe1c9'
overlap upgrade chaos-storage
step gate console 600 suites 'npm run -s compat -- console --quick --only twenty,resend,groups:,markup,login'
step gate fsync 120 one 'npm run -s chaos -- fsync'
step gate chaos-storage 600 suites 'npm run -s chaos -- storage --rounds 1 --seed 1'

# It needs both cores: the clients have their default timeouts.
step gate crowd 900 one 'npm run -s soak -- crowd --short'

step all servers 600 one '.ci/servers'
step all workflows 600 one 'go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 && find .ci -maxdepth 2 -type f -exec shellcheck -x {} +'

# The clients' own suites and the lasting faults mostly wait, so they run beside steps that only compute.
step all client-test-suites 3600 suites 'npm run -s compat -- suites kgo kgo-scram librdkafka-{tests,missing-topics}'
overlap client-test-suites sim-copies
step all sim-brokers-more 1800 seeds 'npm run -s sim -- brokers --seeds 60 --first $((SEED * 500))'
step all sim-moves 1800 seeds 'npm run -s sim -- moves --seeds 12 --first $((10 ** 9 + SEED * 500))'
step all sim-shares-more 1800 seeds 'npm run -s sim -- shares --seeds 12 --first $((SEED * 500))'
step all sim-operator-more 1800 seeds 'npm run -s sim -- operator --seeds 50 --first $((SEED * 500))'
step all sim-controls 1800 seeds 'npm run -s sim -- controls --seeds 25 --first $((SEED * 500))'
step all sim-registry 1800 seeds 'npm run -s sim -- registry --seeds 25 --first $((SEED * 500))'
step all sim-mirror 1800 seeds 'npm run -s sim -- mirror --seeds 15 --first $((SEED * 500))'
step all sim-pressure 1800 seeds 'npm run -s sim -- pressure --seeds 6 --first $((SEED * 500))'
step all sim-storage-more 1800 seeds 'npm run -s sim -- storage --seeds 500 --first $((SEED * 500))'
step all sim-liveness-more 1800 seeds 'npm run -s sim -- liveness --seeds 40 --first $((SEED * 500))'
step all sim-shortage 1800 seeds 'npm run -s sim -- shortage --seeds 10 --first $((SEED * 500))'
step all sim-stops 1800 seeds 'npm run -s sim -- stops --seeds 20 --first $((SEED * 500))'
step all sim-space 1800 seeds 'npm run -s sim -- space --seeds 30 --first $((SEED * 500))'
step all sim-scale 1800 one 'npm run -s sim -- scale --brokers 3,10,20'
step all sim-copies 1800 seeds 'npm run -s sim -- copies --seeds 6 --first $((SEED * 500))'

step all librdkafka-groups 5400 suites 'npm run -s compat -- suites librdkafka-{consumer-protocol,share-groups,share-concurrency}'
overlap librdkafka-groups age
step all test-programs 900 jest "npm run -s test:slow -- --testPathPatterns '$of_programs'"
step all test-longest 900 jest "npm run -s test:slow -- --testPathPatterns '$longest'"
step all mutants 1800 mutants 'npm run -s mutants -- --count 48 --rotate $SEED'
step all mutants-generated 3600 one 'npm run -s mutants:generated -- --count 30 --seed $SEED --at-least 60'
step all fuzz-more 900 one 'npm run -s fuzz -- frames --oracle --count 250000 --seed $((SEED + 1))'
step all fuzz-unauthenticated-more 900 one 'npm run -s fuzz -- unauthenticated --oracle --frames 125000 --seed $((SEED + 1))'
step all fuzz-contents 1800 one 'npm run -s fuzz -- contents --count 10000 --seed $SEED'
step all fuzz-import 3600 one 'npm run -s fuzz -- import --count 2000'
step all fuzz-search 600 one 'npm run -s fuzz -- search --count 1000000 --seed $SEED'
step all oracle 900 suites 'npm run -s oracle'
step all protoc 900 one 'npm run -s compat -- protoc --seed $SEED'
step all avro 900 one 'npm run -s compat -- avro --count 10000'
step all age 1800 one 'npm run -s bench -- age'

step all chaos-lasting 1200 one '$( ((EUID == 0)) || echo sudo) env "PATH=$PATH" npm run -s chaos -- lasting --seconds 400 --seed $SEED'
overlap chaos-lasting scaling
step all scaling 1800 one 'npm run -s bench -- scaling'

# The year and the capacities leave one core free. The seed chooses between a year in 256 MiB and one in 512 MiB.
step all year-full 4800 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s soak -- year --memory $((256 << SEED % 2))'
overlap year-full s3
step all moving 3600 suites 'npm run -s compat -- moving'
step all differential-tls 900 one 'npm run -s differential -- tls'
step all differential-3.9 900 suites 'npm run -s differential -- --release 3.9'
step all differential-patterns 600 one 'npm run -s differential -- patterns --count 20000 --seed 1'
step all differential-new 1800 suites 'npm run -s differential -- --only walks --seed $SEED'
step all releases 900 one 'npm run -s compat -- releases'
step all s3 900 suites 'npm run -s compat -- s3'

step all capacity 3600 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s bench -- capacity --memory 256 --only compaction && npm run -s bench -- capacity'
overlap capacity wine
step all console-all 1800 suites '.ci/servers && npm run -s compat -- console'
step all cdc-rows 1800 suites '.ci/servers && npm run -s compat -- cdc-rows --seed $SEED'
step all table 600 one 'npm run -s bench -- table --rows 40000'
step all old-clients 1800 suites 'npm run -s compat -- old-clients kafka-node kafka-python-2'
step all wine 2700 suites 'npm run -s compat -- platforms wine'

# These use both cores, rebuild the executable, or can fail on a busy machine.
step all crowd-full 2400 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s soak -- crowd --memory $((512 >> SEED % 2)) --seed $SEED'
step all node-24 1800 suites 'npm run -s test:nodes -- 24 --of-node'
step all kafka-tests 1800 suites '$( ((EUID == 0)) || echo sudo) env "PATH=$PATH" npm run -s compat -- kafka-tests --count 80 --rotate $SEED --attempts 3'
step all bench 900 one '(cd tests/bench/load && go test ./...) && npm run -s bench -- --against kafka --only fetch-256k --rounds 1 --seconds 0.2'
step all clients-all 3600 suites 'npm run -s compat -- --except kafkajs,kcat,librdkafka,franz-go,kafka-go,java,prometheus'
step all live-clients-all 3600 suites 'npm run -s compat -- live-clients --seed $SEED'
step all release 1200 one '.ci/release/rehearse --no-image'
step all testkit-python 1200 suites 'npm run -s compat -- testkit-python'
step all testkit-java 2400 suites 'npm run -s compat -- testkit-java'
step all testkit-go 900 suites 'npm run -s compat -- testkit-go'
step all runtimes 900 suites 'npm run -s compat -- platforms bun deno'
step all package-managers 900 suites 'npm run -s compat -- platforms npm pnpm yarn git-url'
step all librdkafka-security 3600 suites 'npm run -s compat -- suites librdkafka-{acls,tls,plain,scram,oidc,unsecured-tokens}'
step all upgrade-all 1800 suites 'npm run -s chaos -- upgrade --except f9bbe1c9'
step all chaos-cluster 900 one 'npm run -s chaos -- cluster --seed $SEED'
step all chaos-storage-more 900 suites 'npm run -s chaos -- storage --rounds 4 --seed $SEED'
step all chaos-transactions 900 one 'npm run -s chaos -- transactions --seconds 60'
step all chaos-recovery 900 one 'npm run -s chaos -- recovery'
step all chaos-rolling 1500 one 'npm run -s chaos -- rolling'
step all chaos-groups 900 one 'npm run -s chaos -- groups --seconds 60'
step all chaos-overload 1200 one 'npm run -s chaos -- overload --minutes 2'
step all worst-requests 3600 jest "TMPDIR=/dev/shm WORST_REQUESTS=all npm run -s test:slow -- --testPathPatterns '$worst'"
step all containers 3600 suites '.ci/containers'
step all tutorials 3600 suites '.ci/servers && eval "$(compat-tests/containers/engine.sh)" && npm run -s compat -- tutorials'
step all kubernetes 2400 suites 'npm run -s compat -- kubernetes'
