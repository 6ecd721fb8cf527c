# The tests of earlier releases that fail against today's build. A failure that breaks a program is fixed, not listed.
#
# releases   commits from the table of releases, separated by spaces
# part       a piece of the part's name
# test       a piece of the test's name
# differs    a regular expression for a run of changed lines in the test's diff, or else for its error
#
# Each entry has one of these reasons:
#
# corrected  the wrong result that the test expects
# wording    the text for people that differs
# added      what is new, beside everything that the test expects
# internal   the detail that the test relies on, and that no program could use

- releases: ff6f9f6b f9bbe1c9
  part: kafka-tools/admin.
  test: the admin tools print what Kafka's print
  differs: '^- CurrentVoters: .*PLAINTEXT://.*\n\+ CurrentVoters: .*CONTROLLER://.*\n$'
  corrected: DescribeQuorum listed the voters' client listeners. Kafka lists their controller listeners.

- releases: 8038d06 ff6f9f6b f9bbe1c9
  part: kafka-tools/tools.
  test: kafka-topics.txt
  differs: '^- .* are registered, .*\n\+ .* are registered and not cordoned, .*\n$'
  wording: The error for too many replicas also mentions cordoned brokers.

- releases: 8038d06 ff6f9f6b f9bbe1c9
  part: tests/src/embedded.
  test: where the globals are not those of Node
  differs: Cannot find module './embedded'
  internal: The test evaluates the entry point with the `require` of another folder, so it assumes a single file.

- releases: f9bbe1c9
  part: parity/records
  test: drops its copied schema headers
  differs: '^(\+ +("name": "__value_schema_id",|"value": "AAAAA..=",|\},|Object \{)\n)+$'
  corrected: >-
    Encoded values always got Confluent's prefix, which consumers of another framing cannot read. A record that names
    its schema in a header now gets a new header.

- releases: ff6f9f6b f9bbe1c9
  part: docs/kafka-tools
  test: has the table of options
  differs: '^- \| `kafka-storage format` \| all 9 .*\n\+ .* 4 of 9 .*\n$'
  corrected: Five options of `kafka-storage format` were accepted without effect.

- releases: 6bcc529e
  part: base/descriptor-plan.slow
  test: connections that leak on every port
  differs: 'Expected: 122\nReceived: 336\n'
  corrected: The default of max.connections refused clients although descriptors were unused.

- releases: 6bcc529e
  part: start/memory-limit
  test: plans its heap and its storage in memory
  differs: and 232 MiB are set aside for its data
  wording: The log no longer calls the planned size of the storage its maximum.

- releases: 69c7f60 8038d06
  part: commands/commands.test
  test: what each command prints
  differs: '^(- (.*)\n\+ \2\n)?(\+ (Deleted 1 offset|Dry run:|\w+ had) .*\n)+$'
  added: Deletions and dry runs print a note to standard error.

- releases: 69c7f60
  part: commands/commands.test
  test: what each command prints
  differs: '^(\+ events +[1-4] [-0 ]+\n)+$'
  corrected: The command `consume` committed no position for partitions without records, so the next member could skip some.

- releases: 69c7f60 8038d06
  part: commands/commands.test
  test: what each command prints
  differs: '^- .*(A topic named|alice exists|serves, answered|--port NaN|nothing listens there|--offset middle|mutually exclusive|exclude each other)'
  wording: Error messages and the line of `health` were reworded. Its JSON also has two new fields.

- releases: 8038d06
  part: commands/commands.test
  test: names the brokers of commands without -b
  differs: 'serves",\n\+ .* is healthy'
  wording: The line of `health` says "is healthy" instead of "serves".

- releases: 8038d06
  part: commands/commands.test
  test: wants TLS and a login
  differs: 'requires TLS[^]*requires authentication with PLAIN'
  wording: The errors say "requires" instead of "wants".

- releases: 69c7f60 8038d06
  part: tests/src/embedded.
  test: are named
  differs: '^(- .*(from 33554432 on|host and port out).*\n\+ .*(of at least 33554432|cannot be combined).*\n)+$'
  wording: Two errors about options were reworded.

- releases: 69c7f60
  part: tests/src/embedded.
  test: entries of the log go where the program wants them
  differs: 'New connections are queued: max.connections=1 are open'
  corrected: A connection above max.connections was closed. In Kafka it waits.

- releases: 8038d06
  part: docs/kafka-tools
  test: has the table of options
  differs: '^(- \| `[^`]+` \| all \d+ .*\n\+ .*\n)+$'
  added: All options of these tools work now.

- releases: 8038d06
  part: docs/kafka-tools
  test: has the table of options
  differs: '^- \| `kafka-console-producer` \| 14 of 23 .*--request-timeout-ms.*\n\+ .*\n$'
  corrected: The help claimed an effect for --request-timeout-ms, which the tool never read.

- releases: ff6f9f6b f9bbe1c9 6bcc529e
  part: kubernetes
  test: kubernetes
  differs: 'The rest of this case needs pods|git archive[^]*not a git repository'
  internal: The release's stand-in for the kubelet depends on the command of the container, and one case on the git history.

- releases: ff6f9f6b f9bbe1c9 6bcc529e
  part: kubernetes
  test: values that cannot work are rejected
  differs: '\{"replicas":1\}: \n'
  added: A single replica works without also setting voters.

- releases: f9bbe1c9 6bcc529e
  part: kubernetes
  test: the ports of the registry and the HTTP API
  differs: 'AssertionError.*: ---\n'
  internal: The test expects quotation marks around the arguments in the YAML. Today's version makes the same check without them.

- releases: 6bcc529e
  part: kubernetes
  test: brokers plan for the memory limit
  differs: '\+ \[\]\n[^]*requests\.memory'
  corrected: Without a limit, brokers planned for their memory request, and refused connections that 0.3.0 accepted.

- releases: f9bbe1c9 6bcc529e
  part: console/server/transcripts
  test: decoding.txt
  differs: '^- (.*warnings: \[\])(.*)\n\+ \1, note: ''[^'']*''(, command: ''[^'']*'')?\2\n$'
  added: A page of rows has the fields `note` and `command`.

- releases: f9bbe1c9
  part: console/server/transcripts
  test: decoding.txt
  differs: '^- (.*OffsetCommit.*0000019b76da)\w{4}(.*)\n\+ \1\w{4}\2\n$'
  internal: The bytes of a commit contain its time, which depends on the steps of the simulation.

- releases: f9bbe1c9 6bcc529e
  part: console/server/transcripts
  test: schemas.txt
  differs: '^- (.*no such schema)\n\+ \1 \(id 9\)\n$'
  wording: The error names the id of the missing schema.

- releases: f9bbe1c9
  part: console/server/transcripts
  test: connectors.txt
  differs: '^- (.*)(.*) \}\n\+ \1(warning: null, )?\2, creationDenial: ''[^'']*'' \}\n$'
  added: The list of connectors has the fields `warning` and `creationDenial`.

- releases: f9bbe1c9
  part: console/server/transcripts
  test: connectors.txt
  differs: '^- (.*)(?:null|\[hidden\])(.*)(.*)\n\+ \1''?jdbc://\[hidden\]@db''?\2(sinks: \[\], )?\3\n$'
  corrected: A whole URL was hidden although only its credentials are secret. A connector also has the new field `sinks`.
