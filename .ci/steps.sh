# shellcheck shell=bash disable=SC2016
# The steps of .ci/run, in the order in which they run: tier, name, timeout in seconds, counter, command.
#
# A timeout only ends a step that hangs; it leaves room for a loaded machine and empty caches. The simulators and the
# differential test run fixed seeds in the gate, so that a change fails only for its own faults. $SEED comes from the
# commit; `--all` uses it to try new seeds.

step setup programs 600 one '.ci/programs'
step setup install 600 one 'npm ci'

step gate test 1200 jest 'npm test'
step gate test-slow 900 jest 'npm run -s test:slow'
# Also fetches Kafka's jars, before two steps that run side by side need them.
step gate configs 600 suites 'npm run -s differential -- configs --seed 1'

# The clients mostly wait, so they run beside steps whose results do not depend on timing.
step gate clients 2400 suites 'npm run -s compat -- kafkajs kcat librdkafka franz-go java prometheus'
overlap clients bench
step gate package 300 one '.ci/package'
step gate oracle 900 suites 'npm run -s oracle'
step gate fuzz 300 one 'npm run -s fuzz -- frames --oracle --count 200000 --seed $SEED'
step gate fuzz-unauthenticated 300 one 'npm run -s fuzz -- unauthenticated --oracle --frames 100000 --seed $SEED'
step gate fuzz-contents 300 one 'npm run -s fuzz -- contents --count 2000 --seed $SEED'
step gate mutants 900 mutants 'npm run -s mutants -- --count 8 --rotate $SEED'
step gate sim-brokers 900 seeds 'npm run -s sim -- brokers --seeds 60'
step gate sim-moves 600 seeds 'npm run -s sim -- moves --seeds 10'
step gate sim-shares 600 seeds 'npm run -s sim -- shares --seeds 10'
step gate sim-operator 600 seeds 'npm run -s sim -- operator --seeds 24'
step gate sim-controls 600 seeds 'npm run -s sim -- controls --seeds 7'
step gate sim-storage 600 seeds 'npm run -s sim -- storage --seeds 500'
step gate sim-raft 300 seeds 'npm run -s sim -- raft --seeds 200'
step gate sim-partition 300 seeds 'npm run -s sim -- partition --seeds 20'
step gate sim-links 300 seeds 'npm run -s sim -- links --seeds 20'
step gate sim-transactions 300 seeds 'npm run -s sim -- transactions --seeds 20'
step gate bench 900 one '(cd tests/bench/load && go test ./...) && npm run -s bench -- --against kafka --only fetch-256k --rounds 1 --seconds 0.2'
step gate cost 600 one 'npm run -s bench -- cost'

step gate fsync 120 one 'npm run -s chaos -- fsync'
step gate chaos-storage 600 suites 'npm run -s chaos -- storage --rounds 2 --seed 1'
step gate upgrade 1500 suites 'npm run -s chaos -- upgrade'
step gate differential 1800 suites 'npm run -s differential -- --seed 2'

step all workflows 600 one 'go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 && shellcheck -x .ci/*'
step all node-20 1800 suites 'npm run -s test:nodes -- 20'
step all node-22 1800 suites 'npm run -s test:nodes -- 22'
step all node-24 1800 suites 'npm run -s test:nodes -- 24'
step all fuzz-contents-more 7200 one 'npm run -s fuzz -- contents --count 1000000 --seed $SEED'
step all mutants-more 1800 mutants 'npm run -s mutants -- --count 48 --rotate $SEED'
step all sim-brokers-more 3600 seeds 'npm run -s sim -- brokers --seeds 500'
step all sim-moves-more 3600 seeds 'npm run -s sim -- moves --seeds 100'
step all sim-shares-more 3600 seeds 'npm run -s sim -- shares --seeds 100'
step all sim-operator-more 3600 seeds 'npm run -s sim -- operator --seeds 1000'
step all sim-controls-more 3600 seeds 'npm run -s sim -- controls --seeds 300'
step all sim-storage-more 3600 seeds 'npm run -s sim -- storage --seeds 5000'
step all sim-new-seeds 3600 seeds 'npm run -s sim -- brokers --seeds 100 --first $((SEED * 100))'
step all differential-tls 900 suites 'npm run -s differential -- tls'
step all differential-patterns 600 suites 'npm run -s differential -- patterns --count 20000 --seed 1'
step all differential-new 1800 suites 'npm run -s differential -- --only walks --seed $SEED'
step all releases 900 one 'npm run -s compat -- releases'
step all avro 900 one 'npm run -s compat -- avro --seed $SEED'
step all scaling 1800 one 'npm run -s bench -- scaling'
step all clients-all 3600 suites 'npm run -s compat'
step all clients-previous 1200 suites 'KAFKA_VERSION=4.3.1 npm run -s compat -- java java-transactions'
step all client-test-suites 3600 suites 'npm run -s compat -- suites kgo kgo-scram librdkafka-{tests,missing-topics}'
step all librdkafka-groups 5400 suites 'npm run -s compat -- suites librdkafka-{consumer-protocol,share-groups,share-concurrency}'
step all librdkafka-security 3600 suites 'npm run -s compat -- suites librdkafka-{acls,tls,plain,scram,oidc,unsecured-tokens}'
step all chaos-cluster 900 one 'npm run -s chaos -- cluster --seed $SEED'
step all chaos-transactions 900 one 'npm run -s chaos -- transactions --seconds 60'
step all chaos-recovery 900 one 'npm run -s chaos -- recovery'
step all chaos-rolling 1500 one 'npm run -s chaos -- rolling'
step all chaos-groups 900 one 'npm run -s chaos -- groups --seconds 60'
step all chaos-overload 1200 one 'npm run -s chaos -- overload'
step all containers 3600 suites '.ci/containers'
step all kubernetes 2400 suites 'npm run -s compat -- kubernetes'
