# shellcheck shell=bash disable=SC2016
# The steps of .ci/run, in the order of `--all`. Ranges depend on that order.
#
# job NAME
#   The following steps of the gate belong to this job. GitHub runs each job on a machine of its own.
# step LIST NAME TIMEOUT_SECONDS COUNTER COMMAND
#   LIST is gate, release or nightly/JOB. A job exists as soon as a step names it, and the workflow then runs it on a
#   new machine. So a step must install what it needs.
# seeded LIST NAME TIMEOUT_SECONDS COUNTER COMMAND GATE_OPTIONS LONG_OPTIONS
#   The command runs with fixed seeds in the gate, and as NAME-more with new seeds in LIST.
# place NAME-more
#   That long form runs at this position instead of at the end.
# overlap NAME LAST
#   Unless single steps were named, NAME runs in the background beside the steps up to LAST.
# unskipped STEP...
#   These steps skip what the machine cannot run, so .ci/passed.txt records them only if they have skipped nothing.
# when PATHS STEP...
#   `--changed` runs these steps of the gate for a file whose path begins with a match of the regular expression PATHS.
#
# A timeout only ends a step that hangs; it leaves room for a loaded machine and empty caches. The gate has fixed seeds,
# so that a change fails only for its own faults. Other steps use $SEED, or $FIRST_SEED if they count upwards: it begins
# a block of 10,000 seeds that is new each night.

# The gate tests a rolling upgrade from this commit, and a nightly job a full stop of all earlier releases.
last_release=ee033a221

step setup programs 600 one '.ci/programs'
step setup install 600 one 'npm ci'

# The gate leaves out only slow tests that guard no stored data: those of the test, build and release programs, and the
# worst requests. The longest have a step of their own, so that they can have a job of their own.
of_programs='tests/(differential/|fuzz/|mutants/|programs|release/(build|ci-run|scripts)|support/)'
longest='tests/parity/|/(commands|backup|full-disk|cut-segment|descriptor-plan|listed-leaders|server/budgets|link-matrix|send-window|slow-volume|many-partitions|admin/verify|mirror/mirror|memory-estimate|test-controls/records|common/every-cut)[.]slow'
worst='worst-(requests|listings)'

job tests
step gate test 1200 jest 'npm test'
step gate test-longest 1800 jest "npm run -s test:slow -- --testPathPatterns '$longest'"

# It also fetches Kafka's jars. The clients and the differential test would both do so at once, so it must precede them.
job clients-and-simulations
step gate configs 600 suites 'npm run -s differential -- configs --seed 1'
overlap configs first-steps

job slow-tests
step gate test-slow 1800 jest "npm run -s test:slow -- --testPathIgnorePatterns '$of_programs|$longest|$worst'"
step gate first-steps 300 suites 'npm run -s compat -- tutorials first-steps && npm run -s compat -- last-release names'

# The clients and the differential test mostly wait, so they run beside steps whose results do not depend on timing.
job clients-and-simulations
step gate clients 2400 suites 'npm run -s compat -- kafkajs kcat librdkafka franz-go kafka-go java prometheus quick-mistakes quick-deliveries aborted'
overlap clients cost
step gate differential 1800 suites 'npm run -s differential -- --seed 2'
overlap differential cost
step gate check 600 one 'npm run -s check'
step gate package 300 one '.ci/package'
seeded nightly/fuzzers fuzz 900 one 'npm run -s fuzz -- frames --oracle' '--count 50000 --seed 1' '--count 100000 --seed $SEED'
seeded nightly/fuzzers fuzz-unauthenticated 900 one 'npm run -s fuzz -- unauthenticated --oracle' '--frames 25000 --seed 1' '--frames 50000 --seed $SEED'
# With so few seeds, a second worker would spend most of its time compiling the broker's code.
step gate sim-brokers 1800 seeds 'npm run -s sim -- brokers --seeds 6 --workers 1'
seeded nightly/sim-general sim-general 6000 seeds 'npm run -s sim -- general' '--seeds 12 --workers 1' '--seeds 400 --first $FIRST_SEED --coverage'
step gate sim-shares 1800 seeds 'npm run -s sim -- shares --seeds 2 --workers 1'
seeded nightly/sim-features sim-storage 1800 seeds 'npm run -s sim -- storage' '--seeds 120 --workers 1' '--seeds 500 --first $FIRST_SEED'
seeded nightly/sim-features sim-storage-descriptors 1800 seeds 'npm run -s sim -- storage --few-descriptors' '--seeds 40 --workers 1' '--seeds 500 --first $FIRST_SEED'
step gate sim-liveness 1800 seeds 'npm run -s sim -- liveness --seeds 5 --workers 1'
step gate sim-operator 1800 seeds 'npm run -s sim -- operator --seeds 6 --workers 1'
step gate sim-copies 1800 seeds 'npm run -s sim -- copies --seeds 1 --workers 1'
seeded nightly/sim-features sim-mirror 1800 seeds 'npm run -s sim -- mirror' '--seeds 2 --workers 1' '--seeds 15 --first $FIRST_SEED'
seeded nightly/sim-features sim-registry 1800 seeds 'npm run -s sim -- registry' '--seeds 2 --workers 1' '--seeds 25 --first $FIRST_SEED'
step gate sim-raft 300 seeds 'npm run -s sim -- raft --seeds 400'
seeded nightly/sim-cluster sim-partition 900 seeds 'npm run -s sim -- partition' '--seeds 25' '--seeds 200 --seed $FIRST_SEED --long-turns'
step gate sim-links 300 seeds 'npm run -s sim -- links --seeds 20'
step gate sim-transactions 300 seeds 'npm run -s sim -- transactions --seeds 20'
step gate cost 600 one 'npm run -s bench -- cost'

# So do the live clients and the upgrade.
job faults
step gate live-clients 1500 suites 'npm run -s compat -- live-clients --except platformatic,confluent-javascript --setups plain1,live1 --steps reset,advance,restore-backlog,cluster-restore'
overlap live-clients chaos-storage
step gate upgrade 1800 suites "npm run -s chaos -- upgrade --from $last_release"
overlap upgrade chaos-storage
step gate console 600 suites 'npm run -s compat -- console --quick --only twenty,resend,groups:,markup,login'
step gate fsync 120 one 'npm run -s chaos -- fsync'
seeded nightly/faults chaos-storage 900 suites 'npm run -s chaos -- storage' '--rounds 1 --seed 1' '--rounds 2 --seed $SEED'

# Its producers never pause, so nothing runs beside it.
seeded nightly/rivals chaos-rivals 3000 suites 'npm run -s chaos -- rivals' '--takeovers 200 --replacements 3 --faults 2 --seed 1' '--takeovers 1500 --replacements 18 --pauses 4 --faults 9 --seed $SEED'

seeded nightly/kafkajs chaos-kafkajs 1500 one 'npm run -s chaos -- kafkajs' '--rounds 2 --events restart,kill --proxy' '--rounds 8 && npm run -s chaos -- kafkajs --rounds 8 --proxy'
step gate correct-programs 1500 suites 'npm run -s chaos -- correct-programs'

# It needs both cores: the clients have their default timeouts.
step nightly/clients crowd 900 one 'npm run -s soak -- crowd --short'
step nightly/restarts restarts 1800 one 'npm run -s bench -- restarts --signals TERM,KILL --clients librdkafka --rounds 10'
step nightly/restarts returns 1200 one 'npm run -s bench -- restarts --signals TERM,KILL --rounds 2 --calm 61'

step nightly/services servers 600 one '.ci/servers'
step nightly/tests workflows 600 one 'go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 && find .ci -maxdepth 2 -type f ! -name passed.txt -exec shellcheck -x {} +'

# The clients' own suites and the lasting faults mostly wait, so they run beside steps that only compute.
step release client-test-suites 3600 suites 'npm run -s compat -- suites kgo kgo-scram librdkafka-{tests,missing-topics}'
overlap client-test-suites sim-general-more
step nightly/sim-cluster sim-presets 3000 seeds 'npm run -s sim -- presets --seeds 150 --first $FIRST_SEED'
step nightly/sim-features sim-controls 1800 seeds 'npm run -s sim -- controls --seeds 25 --first $FIRST_SEED'
place sim-registry-more
place sim-mirror-more
step nightly/sim-features sim-pressure 1800 seeds 'npm run -s sim -- pressure --seeds 6 --first $FIRST_SEED'
place sim-storage-more
step nightly/sim-features sim-volumes 600 one 'npm run -s sim -- volumes'
step nightly/sim-cluster sim-scale 1800 one 'npm run -s sim -- scale --brokers 3,10,20'
place sim-general-more

step release librdkafka-groups 5400 suites 'npm run -s compat -- suites librdkafka-{consumer-protocol,share-groups,share-concurrency}'
overlap librdkafka-groups age
step nightly/tests test-programs 900 jest "npm run -s test:slow -- --testPathPatterns '$of_programs'"
step nightly/tests test-stock 2400 jest 'npm run -s test:stock'
step release mutants 3600 mutants 'npm run -s mutants -- --count 24 --rotate $SEED'
step release mutants-generated 3600 one 'npm run -s mutants:generated -- --count 30 --seed $SEED --at-least 60'
place fuzz-more
place fuzz-unauthenticated-more
step nightly/fuzzers fuzz-contents 1800 one 'npm run -s fuzz -- contents --count 10000 --seed $SEED'
step nightly/fuzzers fuzz-import 3600 one 'npm run -s fuzz -- import --count 500 --first $FIRST_SEED'
step nightly/fuzzers fuzz-search 1800 one 'npm run -s fuzz -- search --count 200000 --seed $SEED'
step nightly/fuzzers oracle 900 suites 'npm run -s oracle'
step nightly/fuzzers protoc 900 one 'npm run -s compat -- protoc --seed $SEED'
step nightly/fuzzers avro 900 one 'npm run -s compat -- avro --count 10000 --seed $FIRST_SEED'
step nightly/tests idle-partitions 900 one 'npm run -s bench -- idle-partitions'
step nightly/tests age 1800 one 'npm run -s bench -- age'

step nightly/faults chaos-lasting 1200 one '.ci/as-root npm run -s chaos -- lasting --seconds 400 --seed $SEED'
overlap chaos-lasting scaling
step release scaling 3600 one 'npm run -s bench -- scaling'

# The year and the capacities leave one core free. The seed chooses between a year in 256 MiB and one in 512 MiB.
step release year-full 4800 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s soak -- year --memory $((256 << SEED % 2))'
overlap year-full s3
step nightly/kafka moving 3600 suites '.ci/servers && npm run -s compat -- moving'
step nightly/kafka differential-tls 900 one 'npm run -s differential -- tls'
step nightly/kafka differential-variables 600 suites 'npm run -s differential -- variables'
step nightly/kafka differential-3.9 900 suites 'npm run -s differential -- --release 3.9'
# The seed is fixed, because others meet defects of java.util.regex, such as a lookbehind whose length overflows.
step nightly/kafka differential-patterns 600 one 'npm run -s differential -- patterns --count 20000 --seed 1'
step nightly/kafka differential-new 1800 suites 'npm run -s differential -- --only walks --seed $SEED'
step nightly/kafka releases 900 one 'npm run -s compat -- releases'
step nightly/services s3 900 suites 'npm run -s compat -- s3'

step release capacity 3600 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s bench -- capacity --memory 256 --only compaction && npm run -s bench -- capacity'
step nightly/services console-all 2700 suites '.ci/servers && npm run -s compat -- console'
step nightly/services alerts 1800 suites '.ci/servers && npm run -s compat -- alerts'
step nightly/services cdc-rows 1800 suites '.ci/servers && npm run -s compat -- cdc-rows --seed $SEED'
step nightly/pipelines cdc-pipelines 3000 suites '.ci/servers && npm run -s compat -- cdc-pipelines'
step nightly/services table 600 one 'npm run -s bench -- table --rows 40000'
step nightly/clients old-clients 1800 suites 'npm run -s compat -- old-clients kafka-node kafka-python-2'

# These use both cores, rebuild the executable, or can fail on a busy machine.
step release crowd-full 2400 one 'eval "$(compat-tests/containers/engine.sh)" && npm run -s soak -- crowd --memory $((512 >> SEED % 2)) --seed $SEED'
step release kafka-tests 1800 suites '.ci/as-root npm run -s compat -- kafka-tests --count 80 --rotate $SEED --attempts 3'
step nightly/kafka bench-rented 1500 one '.ci/as-root npm run -s bench -- rented --sides floor,ours --volumes 500 --seconds 2 --megabytes 8 --partitions 100 --cores 0.5 --no-targets'
step nightly/kafka bench 900 one '(cd tests/bench/load && go test ./...) && npm run -s bench -- --against kafka --only fetch-256k --rounds 1 --seconds 0.2'
step nightly/benchmarks bench-cluster 900 one 'npm run -s bench -- cluster --rounds 1 --seconds 1 --gigabytes 0.05 --no-targets'
step nightly/benchmarks bench-failover 600 one 'npm run -s bench -- failover --partitions 30 --rate 600 --rounds 1 --before 1'
step nightly/benchmarks bench-failover-clients 900 one 'npm run -s bench -- failover --clients all --signals KILL,TERM --rounds 1 --partitions 9 --no-targets'
step nightly/benchmarks bench-kafkajs 600 one 'npm run -s bench -- kafkajs --rounds 1 --no-targets'
step nightly/benchmarks bench-sick-topics 1200 one "npm run -s bench -- sick-topics --only '^KafkaJS.*(backlog|replicas)' --rounds 1 --batches 12 --no-targets"
step nightly/benchmarks bench-testkit 900 one 'npm run -s bench -- testkit --rounds 1'
step nightly/benchmarks bench-waits 900 one 'npm run -s bench -- waits --alone --rounds 1'
step nightly/benchmarks bench-tools 600 one 'npm run -s bench -- tools 1'
step nightly/benchmarks bench-profile 600 one '.ci/packages linux-perf && .ci/as-root npm run -s bench -- profile --only small-16'
step nightly/services screenshots 900 one 'npm run -s compat -- screenshots --manual --no-renew'
step nightly/packages scenario 300 one 'npm run -s compat -- scenario'
# It includes the gate's suites, because there they only print the problems that a slow machine can cause.
step nightly/clients clients-all 3600 suites '.ci/servers && npm run -s compat -- --except quick-mistakes,quick-deliveries,aborted,mistakes,healthy-clients,healthy-debezium,flink'
step nightly/explain mistakes 3600 suites '.ci/servers && npm run -s compat -- mistakes healthy-clients healthy-debezium'
step nightly/explain flink 1800 suites 'npm run -s compat -- flink'
# All four setups at once overload two slow cores.
step nightly/clients live-clients-all 3600 suites 'npm run -s compat -- live-clients --seed $SEED --setups plain1,live3 && npm run -s compat -- live-clients --seed $SEED --setups plain3,live1'
step nightly/packages release 1200 suites '.ci/release/rehearse --no-image'
step nightly/frameworks live-clients-marked 1500 suites 'npm run -s compat -- live-clients --setups plain1 --clients kafkajs,aiokafka-classic,kafka-python-classic,franz-go-classic,librdkafka-classic --steps records,reset,restore-backlog,reset'
step nightly/packages testkit-python 1200 suites 'npm run -s compat -- testkit-python'
step nightly/packages testkit-java 2400 suites 'npm run -s compat -- testkit-java'
step nightly/frameworks frameworks 3000 suites 'npm run -s compat -- frameworks --seed $SEED --rounds 2'
step nightly/packages testkit-go 900 suites 'npm run -s compat -- testkit-go'
step nightly/packages runtimes 900 suites 'npm run -s compat -- platforms bun deno'
step nightly/packages package-managers 900 suites 'npm run -s compat -- platforms npm pnpm yarn git-url'
step nightly/platforms arm64 2400 suites '.ci/packages qemu-user-static {libc6,libstdc++6,libatomic1}-arm64-cross && npm run -s compat -- platforms arm64 arm64-executable'
step nightly/platforms musl 900 suites '.ci/as-root npm run -s compat -- platforms musl'
step nightly/memory cgroup 3400 one '.ci/packages user-mode-linux iproute2 kmod && npm run -s soak -- cgroup --memory $((256 << SEED % 2))'
step release librdkafka-security 3600 suites 'npm run -s compat -- suites librdkafka-{acls,tls,plain,scram,oidc,unsecured-tokens}'
step nightly/upgrades last-release-pages 3600 suites '.ci/servers && eval "$(compat-tests/containers/engine.sh --for-compose)" && npm run -s compat -- last-release'
step nightly/upgrades upgrade-all 2700 suites "npm run -s chaos -- upgrade --except $last_release"
step nightly/upgrades old-consumers 1500 suites 'npm run -s chaos -- old-consumers'
step nightly/faults chaos-cluster 900 one 'npm run -s chaos -- cluster --seed $SEED'
place chaos-storage-more
step nightly/faults chaos-transactions 900 one 'npm run -s chaos -- transactions --seconds 60'
step nightly/exactly-once chaos-exactly-once 3000 one 'npm run -s chaos -- exactly-once --rounds 2'
step nightly/faults chaos-recovery 900 one 'npm run -s chaos -- recovery'
step nightly/faults chaos-rolling 1500 one 'npm run -s chaos -- rolling'
step nightly/faults chaos-groups 900 one 'npm run -s chaos -- groups --seconds 60'
step nightly/faults chaos-overload 1200 one 'npm run -s chaos -- overload --minutes 2'
step release worst-requests 3600 jest "TMPDIR=/dev/shm WORST_REQUESTS=all npm run -s test:slow -- --testPathPatterns '$worst'"
step nightly/containers containers 3600 suites '.ci/containers'
step nightly/containers tutorials 3600 suites '.ci/servers && eval "$(compat-tests/containers/engine.sh --for-compose)" && npm run -s compat -- tutorials'
step nightly/containers chart-templates 600 suites 'npm run -s compat -- kubernetes templates'
# Hosted runners cannot start its pods.
step release kubernetes 3400 suites 'eval "$(compat-tests/containers/engine.sh)" && npm run -s compat -- kubernetes'

unskipped kubernetes moving upgrade-all chaos-storage-more

# A file that none of these lines matches calls for the whole gate. tests/tidy/changed-rules.test.ts requires a line for
# every source folder and for the tests' data.
everywhere=(test check)
product=("${everywhere[@]}" test-slow test-longest)
with_clients=("${product[@]}" configs differential clients)
when 'protocol/' "${with_clients[@]}" fuzz cost
when 'storage/' "${product[@]}" sim-storage sim-storage-descriptors sim-general chaos-storage fsync upgrade cost
when 'raft/|src/(partition|cluster|metadata)/' "${product[@]}" sim-{raft,partition,links,general,brokers,liveness,operator} upgrade cost
when 'src/(base|host)/' "${with_clients[@]}" package sim-general chaos-storage fsync cost
when 'src/broker/' "${with_clients[@]}" sim-{general,brokers,liveness,operator} upgrade cost
when 'src/(handlers|workarounds|server|quotas|old-formats)/' "${with_clients[@]}" sim-general chaos-kafkajs correct-programs cost
when 'src/(server|security)/' "${with_clients[@]}" fuzz-unauthenticated
when 'src/(coordinator|share|replicated)/' "${with_clients[@]}" sim-{general,brokers,transactions,shares} chaos-rivals upgrade cost
when 'src/config/' "${product[@]}" configs
when 'src/(migration|data-dir)/' "${product[@]}" sim-copies sim-mirror upgrade
when 'src/client/' "${product[@]}" first-steps sim-copies sim-mirror console
when 'src/(services|schema|http)/' "${product[@]}" sim-registry console
when 'src/(telemetry/|services/admin/)' "${product[@]}" configs clients cost
when 'src/text/' "${product[@]}" configs first-steps console
when 'src/(test-controls|testkits)/' "${product[@]}" live-clients
when 'src/(cli|demo|launch|embedded)/|src/(embedded|index|main|version)[.]ts$|docker/build/' "${product[@]}" package first-steps
when 'src/launch/' upgrade
when 'docker/chart/|[.]ci/passed[.]txt' "${everywhere[@]}"
when 'docs/|README|CHANGELOG|tests/README' "${everywhere[@]}" test-slow first-steps

when 'tests/.*[.]test[.]ts$' "${everywhere[@]}"
when 'tests/.*[.]slow[.]test[.]ts$' test-slow test-longest
# The data of jest tests, and their helpers, whose names have only one dot.
when 'tests/(.*/)?(testdata|transcripts|recorded)/|tests/(src|protocol|storage|raft|docs|parity|tidy)/[^.]*[.]ts$' "${product[@]}"
when 'tests/src/config/(.*/)?testdata/' configs
when 'tests/fuzz/|tests/protocol/(.*/)?testdata/' "${everywhere[@]}" fuzz fuzz-unauthenticated
when 'tests/sim/|tests/storage/[^.]*[.]ts$' "${product[@]}" sim-{brokers,general,shares,storage,liveness,operator,copies,mirror,registry,partition}
when 'tests/(raft|src/cluster|src/coordinator/transaction)/[^.]*[.]ts$' sim-{raft,links,transactions}
when 'tests/src/migration/common/[^.]*[.]ts$' sim-copies sim-mirror
when 'tests/(chaos|sync-proof)/' "${everywhere[@]}" upgrade fsync chaos-storage chaos-rivals chaos-kafkajs correct-programs
when 'tests/differential/' "${everywhere[@]}" configs differential
when 'tests/bench/' "${everywhere[@]}" cost
when 'tests/(mutants|soak)/' "${everywhere[@]}"
