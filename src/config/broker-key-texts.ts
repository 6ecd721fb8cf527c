/**
 * Documentation of the broker keys, for DescribeConfigs. Keys that are topic defaults take the text of their topic key.
 * The texts are one string that is parsed only when a client requests them, so that they do not slow down the start.
 */
import { withoutEffectHere } from './served-keys';

const WITHOUT_EFFECT = ' Accepted and reported, but without effect in Pyralog.';

const texts = `
add.partitions.to.txn.retry.backoff.max.ms Maximum time that a request of a new transaction waits for the markers of the previous transaction to be written. In a cluster, the wait does not time out until 1.5 s after the previous transaction was decided.
add.partitions.to.txn.retry.backoff.ms Initial backoff between attempts to add partitions to a transaction.
admin.allowed.hosts Further names that requests to the admin port may have in their Host header. The value * allows all names.
admin.host Address on which the admin port listens. 0.0.0.0 means all IPv4 addresses, and :: includes IPv6. The default is localhost if the broker has TLS, SASL, an authorizer or only loopback listeners, and admin.token is not set.
admin.metrics.empty.group.offsets Maximum number of offsets that one scrape reports for groups without members, beginning with the groups that committed last. For the remaining groups that lag, it reports only totals.
admin.port HTTP port for health checks, metrics and the console, which can read, write and delete records (see console.mode); -1 turns it off.
admin.security.listener The listener whose certificate the admin port presents; by default the first one with TLS.
admin.security.protocol Set it to SSL to serve the admin port over HTTPS.
admin.token Bearer token that the admin port requires in the Authorization header, except for its probes.
advertised.direct.networks IPv4 ranges whose clients are told the address that they connected to, instead of the advertised listener. Put ! before a range to exclude it.
advertised.listeners Addresses that clients are told to connect to. The default is the value of listeners. A listener without a host advertises the address that each client connected to.
allow.everyone.if.no.acl.found Whether everyone may access a resource that has no ACLs.
alter.config.policy.class.name Class that may veto changes of settings.
alter.log.dirs.replication.quota.window.num Number of samples kept for the rate of moves between log directories.
alter.log.dirs.replication.quota.window.size.seconds Length of a sample of the rate of moves between log directories.
as.version Makes the broker offer only the API versions, features and topic settings of this Kafka release, from 2.8 to 4.4.
authentication.pending.bytes Memory limit for all connections that have not authenticated yet. Above it, the oldest of them are closed. The default is lower if the broker has little memory.
authentication.timeout.ms Time in which a connection must complete its TLS handshake and SASL authentication.
authorizer.class.name Turns on ACLs when set to Kafka's StandardAuthorizer. With none, the node enforces no ACLs even if the cluster has some.
auto.create.topics.enable Whether a topic is created when a client requests its metadata.
auto.leader.rebalance.enable Whether leadership returns to the preferred replicas automatically.
background.threads Threads for background work.
broker.heartbeat.interval.ms Interval between broker heartbeats.
broker.id Older name of node.id.
broker.rack Rack or zone of this broker. Replicas are spread over racks, and consumers can read from a replica in their own rack.
broker.session.timeout.ms Time without a heartbeat after which a broker is considered dead.
client.quota.callback.class Class that decides quotas of clients.
client.timing With fast, empty long polls end early and groups rebalance sooner, which speeds up tests. That is the default of brokers for tests and development.
cluster.balance Whether the controller moves replicas and leaders automatically, to balance the brokers and to replace lost ones.
cluster.balance.interval.ms Interval at which the controller looks for replicas to move.
cluster.balance.moves Maximum number of partitions that the controller moves at a time.
cluster.drained.brokers Ids of brokers whose replicas the controller moves to the others.
cluster.founding.node.id Id of a node that must be in contact before this one creates a new cluster, although it is no voter. -1 means none.
cluster.founding.nodes How many nodes with empty data directories must be in contact before they create a new cluster. All voters must be among them. With 0, a node only joins an existing cluster. The setting has no effect on a single broker without a quorum.
cluster.heartbeat.interval.ms Interval between heartbeats on the links between brokers.
cluster.id Cluster id of a new data directory. An existing directory must have the same id.
cluster.move.rate Bytes per second at which a broker copies existing records to new replicas, in addition to the records that clients are writing. -1 means no limit.
cluster.replace.after.ms How long a broker may be down before its replicas are rebuilt on other brokers. -1 means never. It applies only if cluster.balance is on.
cluster.silence.limit.ms How long another broker may be silent before it is considered dead. The default limit rises by itself, up to 5 s, after recent stalls or under a small CPU quota. A limit that you set rises only after stalls, up to four times its value.
cluster.third.voter.enable Whether the next node that joins becomes a third voter, if the quorum is configured with only two.
cluster.tls.optional Accepts other brokers both with and without TLS, while a cluster migrates between the two.
cluster.unsent.bytes Maximum bytes that may wait to be sent to other brokers. A link that exceeds it is closed and reopened. The default is lower if the broker has little memory.
cluster.verify.interval.ms Pause between two passes of the background scan that checks the logs. A broker also waits this long after its start before it first compares replicas. With -1, it checks its own logs once after its start, and compares no replicas.
cluster.verify.rate Bytes per second that the background scan reads, also on a single broker. With -1, the broker aims to finish a pass in one week, at a rate between 256 KiB and 1 MiB per second. 0 turns the scan off.
config.providers Names of the providers that resolve variables in settings.
connection.failed.authentication.delay.ms Delay before a connection that failed authentication is closed.
connections.max.idle.ms Idle time after which a connection is closed; negative for never.
connections.max.reauth.ms Age at which an authenticated connection must authenticate again; 0 for never.
console.base.path An additional path at which the console is served, such as /kafka. Set it if a proxy does not remove that prefix from requests.
console.connect.url The REST API of Kafka Connect, through which the console creates, edits, controls and deletes connectors. The URLs of several workers, separated by commas, are tried in turn. Each may contain a user and a password.
console.mode Whether the admin port serves the console. With auto, the console is on except in two cases: clients need a certificate or a token, or admin.token is set and the console has no login.
console.trusted.proxies IPv4 addresses or CIDR ranges of proxies that may reach the console of a broker with TLS, SASL or only loopback listeners.
controlled.shutdown.enable Whether a stop hands leadership over first.
controller.listener.names Names of the listeners for cluster metadata; clients cannot use them.
controller.performance.always.log.threshold.ms Duration from which a controller event is logged.
controller.performance.sample.period.ms Period over which controller events are summed up.
controller.quorum.append.linger.ms How long the controller gathers records before it writes them.
controller.quorum.auto.join.enable Whether a controller with controller.quorum.bootstrap.servers adds itself to the voters when it starts.
controller.quorum.bootstrap.servers Addresses at which a node finds the metadata quorum.
controller.quorum.election.backoff.max.ms Maximum backoff of a candidate before it tries again.
controller.quorum.election.timeout.ms How long a candidate waits for votes.
controller.quorum.fetch.max.bytes Maximum size of metadata that one fetch of a follower carries.
controller.quorum.fetch.snapshot.max.bytes Maximum size of a metadata snapshot that one fetch carries.
controller.quorum.fetch.timeout.ms Time without contact with the metadata leader after which a follower starts an election.
controller.quorum.request.timeout.ms How long a request within the metadata quorum may take.
controller.quorum.retry.backoff.ms Delay before a failed request within the metadata quorum is sent again.
controller.quorum.voters The voters of the metadata quorum as id@host:port.
controller.quota.window.num Number of samples over which the rate of partition creations and deletions is measured for quotas.
controller.quota.window.size.seconds Length of each sample over which the rate of partition creations and deletions is measured for quotas.
controller.socket.timeout.ms How long a request to the controller may take.
cordoned.log.dirs Log directories that get no new replicas.
create.topic.policy.class.name Class that may veto new topics.
default.replication.factor Default replication factor of a topic. If it is not set, a topic in a smaller cluster starts with one replica on each broker, and gains replicas as brokers join.
delegation.token.expiry.check.interval.ms Interval between checks for expired delegation tokens.
delegation.token.expiry.time.ms Validity of a delegation token that is not renewed.
delegation.token.max.lifetime.ms Age beyond which a delegation token cannot be renewed.
delegation.token.secret.key Secret for creating and verifying delegation tokens. Its earlier name, delegation.token.master.key, also works.
delete.records.purgatory.purge.interval.requests Requests after which waiting record deletions are swept.
delete.topic.enable Whether topics may be deleted.
disk.blocking.ms A single broker performs small journal writes and cached reads on its main thread while they take at most this long on average. With 0, it always uses another thread, as the brokers of a cluster do.
disk.stall.timeout.ms If no pending write completes for this long, the broker stops being ready and gives up its leaderships.
early.start.listeners Listeners that accept connections before authorization is ready.
errors.deadletterqueue.auto.create.topics.enable Whether the dead-letter topic of a share group is created when it is first needed.
errors.deadletterqueue.topic.name.prefix Prefix that the name of a dead-letter topic must have. If it is empty, any name is allowed.
explain.silenced.codes Codes of problems and notes, such as started-at-end, that pyralog explain, the console and the log leave out.
fetch.max.bytes Maximum size of a fetch response, whatever the client requests.
fetch.unsent.bytes Maximum bytes of fetched records that may wait to be sent. The limit is never more than three quarters of socket.unsent.response.bytes. Responses become smaller as it is approached. The default is lower if the broker has little memory.
fetch.purgatory.purge.interval.requests Requests after which waiting fetches are swept.
follower.fetch.last.tiered.offset.enable Whether a new follower begins where tiered data ends.
group.consumer.assignment.interval.ms Minimum time between two assignments of a consumer group.
group.consumer.assignor.offload.enable Whether assignments of consumer groups are computed beside the coordinator.
group.consumer.assignors Assignors that consumer groups may use. The first one is the default.
group.consumer.heartbeat.interval.ms Heartbeat interval for members of a consumer group.
group.consumer.max.assignment.interval.ms Maximum consumer.assignment.interval.ms that a group may set.
group.consumer.max.heartbeat.interval.ms Maximum consumer.heartbeat.interval.ms that a group may set.
group.consumer.max.session.timeout.ms Maximum consumer.session.timeout.ms that a group may set.
group.consumer.max.size Maximum number of members of a consumer group.
group.consumer.migration.policy Whether classic groups may be converted to consumer groups, and back.
group.consumer.min.assignment.interval.ms Minimum consumer.assignment.interval.ms that a group may set.
group.consumer.min.heartbeat.interval.ms Minimum consumer.heartbeat.interval.ms that a group may set.
group.consumer.min.session.timeout.ms Minimum consumer.session.timeout.ms that a group may set.
group.consumer.regex.refresh.interval.ms Interval at which subscription patterns are matched against topics again.
group.consumer.session.timeout.ms Session timeout for members of a consumer group.
group.coordinator.append.linger.ms How long the group coordinator gathers records before it writes them.
group.coordinator.background.threads Threads of the group coordinator for background work.
group.coordinator.cached.buffer.max.bytes Largest write buffer that the group coordinator keeps.
group.coordinator.rebalance.protocols Group types that are enabled.
group.coordinator.threads Threads of the group coordinator.
group.initial.rebalance.delay.ms How long a new group of the classic protocol waits for more members before its first rebalance.
group.max.session.timeout.ms Maximum session timeout that a member of a classic group may request.
group.max.size Maximum number of members of a classic group.
group.min.session.timeout.ms Minimum session timeout that a member of a classic group may request.
group.share.assignment.interval.ms Minimum time between two assignments of a share group.
group.share.assignor.offload.enable Whether assignments of share groups are computed beside the coordinator.
group.share.assignors Assignors of share groups.
group.share.delivery.count.limit Number of deliveries to a share group after which a record is archived.
group.share.dlq.manager.class.name Class that keeps undeliverable records of share groups.
group.share.heartbeat.interval.ms Heartbeat interval for members of a share group.
group.share.initialize.retry.interval.ms Delay before the initialization of a share partition is retried.
group.share.max.assignment.interval.ms Maximum share.assignment.interval.ms that a group may set.
group.share.max.delivery.count.limit Maximum share.delivery.count.limit that a group may set.
group.share.max.heartbeat.interval.ms Maximum share.heartbeat.interval.ms that a group may set.
group.share.max.partition.max.record.locks Maximum share.partition.max.record.locks that a group may set.
group.share.max.record.lock.duration.ms Maximum share.record.lock.duration.ms that a group may set.
group.share.max.session.timeout.ms Maximum share.session.timeout.ms that a group may set.
group.share.max.share.sessions Maximum number of share sessions of a broker.
group.share.max.size Maximum number of members of a share group.
group.share.min.assignment.interval.ms Minimum share.assignment.interval.ms that a group may set.
group.share.min.delivery.count.limit Minimum share.delivery.count.limit that a group may set.
group.share.min.heartbeat.interval.ms Minimum share.heartbeat.interval.ms that a group may set.
group.share.min.partition.max.record.locks Minimum share.partition.max.record.locks that a group may set.
group.share.min.record.lock.duration.ms Minimum share.record.lock.duration.ms that a group may set.
group.share.min.session.timeout.ms Minimum share.session.timeout.ms that a group may set.
group.share.partition.max.record.locks Maximum number of records of a partition that a share group may hold at a time.
group.share.persister.class.name Class that keeps the state of share groups.
group.share.record.lock.duration.ms How long a member of a share group may hold a record.
group.share.session.timeout.ms Session timeout for members of a share group.
group.streams.acceptable.recovery.lag Number of records by which a task may lag and still count as caught up.
group.streams.assignment.interval.ms Minimum time between two assignments of a streams group.
group.streams.assignor.offload.enable Whether assignments of streams groups are computed beside the coordinator.
group.streams.assignors Assignors of streams groups.
group.streams.heartbeat.interval.ms Heartbeat interval for members of a streams group.
group.streams.initial.rebalance.delay.ms How long a new streams group waits for more members before its first assignment.
group.streams.max.assignment.interval.ms Maximum streams.assignment.interval.ms that a group may set.
group.streams.max.heartbeat.interval.ms Maximum streams.heartbeat.interval.ms that a group may set.
group.streams.max.session.timeout.ms Maximum streams.session.timeout.ms that a group may set.
group.streams.max.size Maximum number of members of a streams group.
group.streams.max.standby.replicas Maximum number of standby replicas that a streams group may have.
group.streams.max.warmup.replicas Maximum size of warmup replicas that a streams group may have.
group.streams.min.assignment.interval.ms Minimum streams.assignment.interval.ms that a group may set.
group.streams.min.heartbeat.interval.ms Minimum streams.heartbeat.interval.ms that a group may set.
group.streams.min.session.timeout.ms Minimum streams.session.timeout.ms that a group may set.
group.streams.min.task.offset.interval.ms Minimum streams.task.offset.interval.ms that a group may set.
group.streams.num.standby.replicas Standby replicas of each stateful task.
group.streams.num.warmup.replicas Tasks that may be warmed up on another member at a time.
group.streams.rack.aware.assignment.tags Client tags, such as a zone, that are used to place the standby replicas of a task apart from each other.
group.streams.session.timeout.ms Session timeout for members of a streams group.
group.streams.task.offset.interval.ms Interval between reports of task offsets by members of a streams group.
group.streams.topology.description.plugin.class Class that describes topologies of streams groups.
http.allowed.hosts Further names that requests to the registry and the HTTP API may have in their Host header. The value * allows all names.
http.cors.allowed.headers Request headers that web pages of the allowed origins may send.
http.cors.allowed.methods HTTP methods that web pages of the allowed origins may use.
http.cors.allowed.origins Origins of the web pages that may use the registry and the HTTP API; * allows all.
http.security.listener The listener whose users may log in to the console, the schema registry and the HTTP API. The registry and the HTTP API also use its TLS settings.
ignore.foreign.data Whether the broker starts even if its data directory holds data that it would not read, such as Apache Kafka's.
initial.broker.registration.timeout.ms How long a start waits for the first registration.
initial.cluster.id Id of a new cluster, if cluster.id is not set. An existing cluster keeps its id. A node with an empty data directory does not join nodes that are configured with a different id.
initial.controllers The first voters of a new cluster that uses controller.quorum.bootstrap.servers. The value is a list of id@host:port, "standalone" if this node is the only voter, or "none" if it only joins a cluster. kafka-storage format sets it.
initial.feature.levels Feature levels of a new cluster, such as group.version=0. Features that are not listed get their highest level. kafka-storage format sets it.
initial.scram.users SCRAM users of a new cluster, as SCRAM-SHA-512=[name=alice,password=SECRET], separated by semicolons.
inter.broker.listener.name Name of the listener that brokers use among themselves.
internal.metadata.delete.delay.millis Delay before old metadata files are removed.
internal.metadata.log.segment.bytes Size of a metadata segment in tests of Kafka.
internal.metadata.max.batch.size.in.bytes Largest metadata batch in tests of Kafka.
java.security.auth.login.config JAAS file with the SASL users, like the Java system property of the same name.
journal.bypass.bytes If a partition has at least this many bytes waiting to be written, they skip the journal and go straight to its segment.
journal.file.bytes Size of a journal file. On a small volume, it is lowered to 1/32 of the volume, but not below 1 MiB.
journal.lazy.bytes Maximum bytes of records that are in the journal but not yet in their segments. The broker uses more than 16 MiB only if more than 256 partitions have such records. The default is lower if the broker has little memory, or if you lower journal.file.bytes.
journal.recent.bytes Maximum bytes of large batches that are kept in memory for fetches. With -1, the limit follows the available memory, up to 64 MiB.
journal.spare.bytes Maximum size of deleted segment files that are kept for reuse. They never take more than a quarter of the free space.
kafka.metrics.polling.interval.secs Interval between polls of metric reporters.
kafka.metrics.reporters Classes that report metrics.
kafkajs.direct.client.ids Client ids of KafkaJS consumers that get the true leaders instead of a gateway, or * for all clients. A listed producer can lose records, as it does with Kafka.
leader.imbalance.check.interval.seconds Interval between checks for leaders that are not the preferred ones.
listener.security.protocol.map Security protocol of each listener name.
listeners Addresses to listen on, as NAME://host:port.
log.cleaner.backoff.ms How long the cleaner waits when there is nothing to compact.
log.cleaner.dedupe.buffer.size Memory in which compaction keeps track of record keys. The default is lower if the broker has little memory.
log.cleaner.enable Whether compaction runs for topics with cleanup.policy=compact.
log.cleaner.io.buffer.load.factor Fraction of log.cleaner.dedupe.buffer.size that compaction may fill.
log.cleaner.io.buffer.size Memory for reads and writes of compaction.
log.cleaner.io.max.bytes.per.second Maximum bytes that compaction reads and writes per second.
log.cleaner.threads Threads for compaction.
log.dir The data directory, if log.dirs is not set. If neither is set, the broker uses ./data, unless /tmp/kafka-logs has data or is a volume.
log.dir.failure.timeout.ms How long a broker goes on with a failed directory that the controller does not know of.
log.dirs The data directory.
log.flush.offset.checkpoint.interval.ms Interval between records of how far logs are flushed.
log.flush.scheduler.interval.ms Interval between checks for logs to flush.
log.flush.start.offset.checkpoint.interval.ms Interval between records of where logs begin.
log.initial.task.delay.ms Delay after startup before retention and compaction begin.
log.remote.copy.lag.bytes Bytes that stay local before tiered storage copies them.
log.remote.copy.lag.ms Time that data stays local before tiered storage copies it.
log.retention.check.interval.ms Interval between retention checks.
log.retention.hours How many hours records are kept, if neither log.retention.minutes nor log.retention.ms is set.
log.retention.minutes How many minutes records are kept, if log.retention.ms is not set.
log.roll.hours Age in hours at which a segment is closed, if log.roll.ms is not set.
log.roll.jitter.hours Maximum number of hours that are subtracted at random from log.roll.hours, if log.roll.jitter.ms is not set.
max.connection.creation.rate Maximum number of new connections per second.
log.total.retention.bytes Maximum total size of a broker's logs with cleanup.policy=delete, or -1 for no limit. Above it, the broker deletes their oldest closed segments.
log.total.retention.order Whether log.total.retention.bytes applies to topics that set an unlimited retention.ms. With "unlimited-last", it neither counts nor shortens them. With "age", it treats them like other topics.
max.connections Maximum number of connections; further clients wait. The default is lowered to what memory and the limit on open files allow.
max.connections.per.ip Maximum number of connections from one address at a time.
max.connections.per.ip.overrides Limits for individual addresses or host names, as address:count.
max.decompressed.batch.bytes Maximum size of a batch after decompression. With -1, the limit follows the available memory, up to 2 GiB.
max.decompressed.message.bytes Maximum decompressed size of a record in a compressed batch.
max.describe.configs.entries Maximum number of settings that one DescribeConfigs request may cover.
max.group.memory.bytes Memory limit for groups, their members and their offsets. With -1, only the shared memory budget limits it.
max.incremental.fetch.session.cache.slots Maximum number of cached fetch sessions.
max.incremental.fetch.session.partitions Maximum number of partitions in all cached fetch sessions together.
max.metadata.memory.bytes Memory limit for ACLs, SCRAM users, delegation tokens, quotas and all stored settings except those of topics. With -1, only the shared memory budget limits it.
max.producer.memory.bytes Memory limit for the state of idempotent and transactional producers in partitions. With -1, only the shared memory budget limits it.
max.registry.memory.bytes Memory limit for the schemas, subjects and configs of the schema registry. With -1, only the shared memory budget limits it.
max.request.memory.bytes Memory limit for large decoded requests that are in progress, and for their responses. -1 means 15% of the heap limit.
max.request.partition.size.limit Maximum number of partitions in a DescribeTopicPartitions response.
max.share.session.memory.bytes Memory limit for the partitions of share sessions. With -1, only the shared memory budget limits it.
max.share.state.memory.bytes Memory limit for the state of share partitions. With -1, only the shared memory budget limits it.
max.topic.memory.bytes Memory limit for topics, partitions and the replicas of one broker. With -1, only the shared memory budget limits it.
max.transaction.memory.bytes Memory limit for transactional ids and their partitions. With -1, only the shared memory budget limits it.
metadata.log.dir Directory of the metadata log, where it is not the data directory.
metadata.log.max.record.bytes.between.snapshots A snapshot of the metadata is taken after this many bytes of new records.
metadata.log.max.snapshot.interval.ms Maximum time between two metadata snapshots.
metadata.log.segment.bytes Size of a segment of the metadata log.
metadata.log.segment.ms Age at which a segment of the metadata log is closed.
metadata.max.idle.interval.ms Delay after which the controller writes an empty record to a metadata log at rest.
metadata.max.retention.bytes Size beyond which old metadata may be dropped.
metadata.max.retention.ms Age beyond which old metadata may be dropped.
metric.reporters Classes that report metrics.
metrics.num.samples Number of samples kept for a metric.
metrics.recording.level Level of detail of metrics.
metrics.sample.window.ms Length of a sample of a metric.
node.id Id of this node; unique within the cluster.
num.io.threads Threads that serve requests.
num.network.threads Threads that read and write sockets.
num.partitions Number of partitions of a topic that is created without one.
num.recovery.threads.per.data.dir Threads that recover logs at a start.
num.replica.alter.log.dirs.threads Threads that move replicas between directories.
num.replica.fetchers Threads that copy from each other broker.
offset.metadata.max.bytes Maximum size of the metadata of a committed offset.
offsets.commit.timeout.ms Timeout of an offset commit.
offsets.load.buffer.size Bytes of committed offsets that are read at a time when a coordinator starts.
offsets.retention.check.interval.ms Interval between checks for expired offsets.
offsets.retention.minutes How long offsets of a group without members are kept.
offsets.topic.compression.codec Codec of the records of committed offsets.
offsets.topic.num.partitions Partitions of the offsets topic when it is created.
offsets.topic.replication.factor Replication factor of the offsets topic. If the cluster has fewer brokers, the topic gains replicas as they join.
offsets.topic.segment.bytes Segment size of the offsets topic.
org.apache.kafka.sasl.oauthbearer.allowed.urls The JWKS URLs that may be used. If the list is empty, every URL is allowed, except an http: URL of another host.
principal.builder.class Class that tells who a connection belongs to.
process.roles Roles of this node: broker, controller, or both.
producer.id.expiration.check.interval.ms Interval between checks for expired producer ids.
producer.id.expiration.min.ms When memory is short, a producer that has been idle for this long may expire early. Keep it above the delivery timeout of the producers.
producer.id.expiration.ms Idle time after which a producer id expires.
producer.purgatory.purge.interval.requests Requests after which waiting produces are swept.
queued.max.request.bytes Maximum total size of requests in progress. With -1, queued.request.bytes applies.
queued.max.requests Maximum number of requests that the broker reads from one connection before it has responded to them.
queued.request.bytes Maximum total size of requests in progress. Above it, the broker stops reading from its connections. The default is lower if the broker has little memory.
quota.window.num Number of samples over which a client's usage is measured for quotas.
quota.window.size.seconds Length of each sample over which a client's usage is measured for quotas.
registry.compatibility.level Default compatibility level of subjects. A level that is set through the registry's /config takes precedence.
registry.compatibility.strict Whether the registry also rejects schema changes after which a consumer may reject or lose a value, although Confluent's registry accepts them, such as a lower precision of a decimal.
registry.contexts.max Maximum number of contexts in the schema registry, besides the default one.
registry.host Address on which the schema registry listens. 0.0.0.0 means all IPv4 addresses, and :: includes IPv6. The default is the address of the client listeners.
registry.mode.mutability Whether clients may change the registry's mode, for instance to IMPORT.
registry.port HTTP port of the schema registry; -1 turns it off.
registry.security.listener The listener whose TLS settings and users the schema registry uses. The default is http.security.listener, or else the best protected listener.
registry.security.protocol Security protocol of the schema registry, if it differs from that of registry.security.listener. With a SASL protocol, clients send a password or a bearer token.
registry.subjects.max Maximum number of subjects in the schema registry, including soft-deleted ones.
registry.topic.replication.factor Replication factor of the topic _schemas. If the cluster has fewer brokers, the topic starts with one replica on each, and gains replicas as brokers join.
remote.fetch.max.wait.ms How long a fetch waits for tiered storage.
remote.list.offsets.request.timeout.ms How long a search for offsets waits for tiered storage.
remote.log.index.file.cache.total.size.bytes Space for indexes of tiered segments.
remote.log.index.file.cache.ttl.ms Age of unused indexes of tiered segments.
remote.log.manager.copier.thread.pool.size Threads that copy to tiered storage.
remote.log.manager.copy.max.bytes.per.second Maximum bytes copied to tiered storage per second.
remote.log.manager.copy.quota.window.num Number of samples kept for the rate of copies to tiered storage.
remote.log.manager.copy.quota.window.size.seconds Length of a sample of that rate.
remote.log.manager.expiration.thread.pool.size Threads that drop tiered segments.
remote.log.manager.fetch.max.bytes.per.second Maximum bytes read from tiered storage per second.
remote.log.manager.fetch.quota.window.num Number of samples kept for the rate of reads from tiered storage.
remote.log.manager.fetch.quota.window.size.seconds Length of a sample of that rate.
remote.log.manager.follower.thread.pool.size Threads that follow tiered partitions.
remote.log.manager.task.interval.ms Interval between rounds of tiered storage.
remote.log.manager.task.retry.backoff.max.ms Maximum backoff after a failed round of tiered storage.
remote.log.manager.task.retry.backoff.ms Initial backoff after a failed round of tiered storage.
remote.log.manager.task.retry.jitter Randomness of the pauses after failed rounds of tiered storage.
remote.log.manager.thread.pool.size Threads of tiered storage.
remote.log.metadata.custom.metadata.max.bytes Maximum bytes that a tiered storage plug-in may attach to a segment.
remote.log.metadata.manager.class.name Class that keeps the metadata of tiered segments.
remote.log.metadata.manager.class.path Where that class is found.
remote.log.metadata.manager.impl.prefix Beginning of the keys that class is given.
remote.log.metadata.manager.listener.name Listener that class connects to.
remote.log.reader.max.pending.tasks Maximum size of reads that wait for tiered storage.
remote.log.reader.threads Threads that read from tiered storage.
remote.log.storage.manager.class.name Class that stores tiered segments.
remote.log.storage.manager.class.path Where that class is found.
remote.log.storage.manager.impl.prefix Beginning of the keys that class is given.
remote.log.storage.system.enable Tiered storage, which is not supported.
replica.fetch.backoff.ms Pause of a follower after a failed fetch.
replica.fetch.max.bytes Bytes that a follower asks for per partition.
replica.fetch.min.bytes Bytes that a follower waits for.
replica.fetch.response.max.bytes Bytes that a follower asks for in all.
replica.fetch.wait.max.ms How long a follower waits for new data.
replica.high.watermark.checkpoint.interval.ms Interval between records of high watermarks.
replica.lag.time.max.ms How long a follower may lag behind its leader before it counts as out of sync.
replica.selector.class Set it to Kafka's RackAwareReplicaSelector to let consumers read from a replica in their rack. Other classes are ignored with a warning.
replica.socket.receive.buffer.bytes Receive buffer of connections between brokers.
replica.socket.timeout.ms How long a request between brokers may take.
replication.factor.clamp Whether a replication factor above the number of brokers is reduced instead of rejected. The topic gains the other replicas as brokers join.
replication.quota.window.num Number of samples kept for the rate of replication.
replication.quota.window.size.seconds Length of a sample of the rate of replication.
request.timeout.ms Timeout of a write to the transaction log, and of a transaction marker.
rest.advertised.url Base of the URLs that the HTTP API returns. By default, it is built from the scheme and the Host header of the request.
rest.consumer.instance.timeout.ms Idle time after which a consumer instance of the HTTP API is deleted.
rest.consumers.max Maximum number of HTTP consumer instances on this broker. Principals that have only a few instances may exceed it by a quarter. Reads without a group have a separate limit of the same size.
rest.host Address on which the HTTP API listens. 0.0.0.0 means all IPv4 addresses, and :: includes IPv6. The default is the address of the client listeners.
rest.port Port of the HTTP API for producing and consuming; -1 turns it off.
rest.security.listener The listener whose TLS settings and users the HTTP API uses. The default is http.security.listener, or else the best protected listener.
rest.security.protocol Security protocol of the HTTP API, if it differs from that of rest.security.listener. With a SASL protocol, clients send a password or a bearer token.
sasl.client.callback.handler.class Class that supplies credentials to the broker as a client.
sasl.enabled.mechanisms SASL mechanisms that clients may use.
sasl.jaas.config Login settings of a listener, in JAAS form.
sasl.kerberos.kinit.cmd Path of the kinit command.
sasl.kerberos.min.time.before.relogin Minimum time between two Kerberos logins.
sasl.kerberos.principal.to.local.rules Rules that turn Kerberos principals into short names.
sasl.kerberos.service.name Kerberos principal of the broker.
sasl.kerberos.ticket.renew.jitter Randomness of the time of ticket renewal.
sasl.kerberos.ticket.renew.window.factor Part of a ticket's life after which it is renewed.
sasl.login.callback.handler.class Class with which the broker logs in to other brokers. Only Kafka's classes for OAUTHBEARER are built in.
sasl.login.class Class that logs in.
sasl.login.connect.timeout.ms How long the connection to an identity provider may take.
sasl.login.read.timeout.ms How long an answer of an identity provider may take.
sasl.login.refresh.buffer.seconds Time before its end at which a credential is renewed at the latest.
sasl.login.refresh.min.period.seconds Minimum time before a credential is renewed.
sasl.login.refresh.window.factor Part of a credential's life after which it is renewed.
sasl.login.refresh.window.jitter Randomness of the time of renewal.
sasl.login.retry.backoff.max.ms Maximum backoff between attempts to log in.
sasl.login.retry.backoff.ms Initial backoff between attempts to log in.
sasl.mechanism.controller.protocol SASL mechanism on controller listeners.
sasl.mechanism.inter.broker.protocol SASL mechanism between brokers.
sasl.oauthbearer.allow.unverified.audience Whether tokens are accepted without checking their audience.
sasl.oauthbearer.allow.unverified.issuer Whether tokens are accepted without checking their issuer.
sasl.oauthbearer.assertion.algorithm Algorithm that signs assertions.
sasl.oauthbearer.assertion.claim.aud Audience that assertions claim.
sasl.oauthbearer.assertion.claim.exp.seconds Seconds until assertions expire.
sasl.oauthbearer.assertion.claim.iss Issuer that assertions claim.
sasl.oauthbearer.assertion.claim.jti.include Whether assertions carry an id.
sasl.oauthbearer.assertion.claim.nbf.seconds Seconds by which assertions are valid before they are made.
sasl.oauthbearer.assertion.claim.sub Subject that assertions claim.
sasl.oauthbearer.assertion.file File with a ready assertion.
sasl.oauthbearer.assertion.private.key.file File with the key that signs assertions.
sasl.oauthbearer.assertion.private.key.passphrase Passphrase of that key.
sasl.oauthbearer.assertion.template.file File with fixed parts of assertions.
sasl.oauthbearer.client.credentials.client.id OAuth client id with which the broker requests its token.
sasl.oauthbearer.client.credentials.client.secret OAuth client secret with which the broker requests its token.
sasl.oauthbearer.clock.skew.seconds Clock skew that is tolerated when tokens are verified.
sasl.oauthbearer.expected.audience Audiences of which a token must name one.
sasl.oauthbearer.expected.issuer Issuer that a token must name.
sasl.oauthbearer.jwks.endpoint.refresh.ms Interval at which the JWKS is refreshed.
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms Maximum backoff between attempts to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms Initial backoff between attempts to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.url URL of the identity provider's JSON Web Key Set (JWKS).
sasl.oauthbearer.jwt.retriever.class Class that fetches the broker's token: Kafka's DefaultJwtRetriever, ClientCredentialsJwtRetriever or FileJwtRetriever.
sasl.oauthbearer.jwt.validator.class Class that validates the tokens of clients. Only Kafka's own classes are built in.
sasl.oauthbearer.scope Scope of the token that the broker requests.
sasl.oauthbearer.scope.claim.name Claim of a token that holds its scope.
sasl.oauthbearer.sub.claim.name Claim of a token that holds its subject.
sasl.oauthbearer.token.endpoint.url URL from which the broker gets its token for logging in to other brokers.
sasl.server.callback.handler.class Class that checks the credentials of clients. Only Kafka's classes for OAUTHBEARER are built in.
sasl.server.max.receive.size Maximum size of a message that a client may send before it has authenticated.
security.inter.broker.protocol Security protocol between brokers.
security.providers Classes that supply cryptography.
server.max.startup.time.ms How long a start may take.
share.coordinator.append.linger.ms How long the share coordinator gathers records before it writes them.
share.coordinator.cached.buffer.max.bytes Largest write buffer that the share coordinator keeps.
share.coordinator.cold.partition.snapshot.interval.ms Interval between snapshots of idle share partitions.
share.coordinator.load.buffer.size Bytes of share state that are read at a time when a coordinator starts.
share.coordinator.snapshot.update.records.per.snapshot Number of updates that are written between two snapshots of a share partition's state.
share.coordinator.state.topic.compression.codec Codec of the records of share state.
share.coordinator.state.topic.min.isr min.insync.replicas of the share state topic.
share.coordinator.state.topic.num.partitions Partitions of the share state topic when it is created.
share.coordinator.state.topic.prune.interval.ms Interval between removals of old share state.
share.coordinator.state.topic.replication.factor Replication factor of the share state topic. If the cluster has fewer brokers, the topic gains replicas as they join.
share.coordinator.state.topic.segment.bytes Segment size of the share state topic.
share.coordinator.threads Threads of the share coordinator.
share.coordinator.write.timeout.ms How long a write of share state may take.
share.fetch.purgatory.purge.interval.requests Requests after which waiting share fetches are swept.
socket.connection.setup.timeout.max.ms Maximum time for a connection between nodes to stand.
socket.connection.setup.timeout.ms First time for a connection between nodes to stand.
socket.incomplete.request.bytes Memory limit for large requests that are still arriving, on all connections together. Above it, further requests wait. The default is lower if the broker has little memory.
socket.listen.backlog.size Connections that may wait to be accepted.
socket.receive.buffer.bytes Receive buffer of client connections on Linux. With -1, or if it is not set, the system chooses. The buffer is smaller if the broker has little memory for each connection.
socket.request.max.bytes Maximum size of a request. The default is lower if the broker has little memory.
socket.send.buffer.bytes Send buffer of client connections on Linux. With -1, or if it is not set, the system chooses. The buffer is smaller if the broker has little memory for each connection.
socket.unsent.response.bytes Memory limit for unsent responses, on all connections together. Above it, the connections of the slowest readers are closed. The default is lower if the broker has little memory.
ssl.allow.dn.changes Whether a new certificate may have another distinguished name.
ssl.allow.san.changes Whether a new certificate may have other alternative names.
ssl.cipher.suites Enabled cipher suites.
ssl.client.auth Whether a client certificate is required, requested or not used.
ssl.enabled.protocols Enabled TLS versions.
ssl.endpoint.identification.algorithm How host names are checked against certificates.
ssl.engine.factory.class Class that makes TLS engines.
ssl.key.password Passphrase of the private key.
ssl.keymanager.algorithm Algorithm of the key manager.
ssl.keystore.certificate.chain Certificate chain, as PEM text.
ssl.keystore.key Private key, as PEM text.
ssl.keystore.location File with the private key and certificate.
ssl.keystore.password Password of the key store.
ssl.keystore.type Form of that file.
ssl.principal.mapping.rules Rules that map the distinguished name of a certificate to a principal.
ssl.protocol TLS version to begin with.
ssl.provider Supplier of TLS.
ssl.secure.random.implementation Source of randomness for TLS.
ssl.trustmanager.algorithm Algorithm of the trust manager.
ssl.truststore.certificates Trusted certificates, as PEM text.
ssl.truststore.location File with trusted certificates.
ssl.truststore.password Password of the trust store.
ssl.truststore.type Form of that file.
super.users Users who may do everything, separated by semicolons: User:admin;User:broker.
telemetry.client.bytes Memory for the metrics that one client has pushed.
telemetry.max.bytes Maximum size of a client's metrics report.
telemetry.total.bytes Memory for the metrics that all clients have pushed. The default is lower if the broker has little memory.
total.memory.bytes The amount of memory from which the sizes of the heap and all buffers are derived. Brokers that start together share it. It must be at least 64 MiB. -1 means the memory of the container or machine.
transaction.abort.timed.out.transaction.cleanup.interval.ms Interval between checks for timed-out transactions.
transaction.max.timeout.ms Maximum transaction timeout that a producer may request.
transaction.partition.verification.enable Whether transactional batches are checked against their coordinator.
transaction.remove.expired.transaction.cleanup.interval.ms Interval between checks for expired transactional ids.
transaction.state.log.load.buffer.size Bytes of transaction state that are read at a time when a coordinator starts.
transaction.state.log.min.isr min.insync.replicas of the transaction state topic.
transaction.state.log.num.partitions Partitions of the transaction state topic when it is created.
transaction.state.log.replication.factor Replication factor of the transaction state topic. If the cluster has fewer brokers, the topic gains replicas as they join.
transaction.state.log.segment.bytes Segment size of the transaction state topic.
transaction.two.phase.commit.enable Whether producers may take part in two-phase commits.
transactional.id.expiration.min.ms When memory is short, a transactional id that has been unused for this long may expire early.
transactional.id.expiration.ms Idle time after which a transactional id expires.
unclean.leader.election.interval.ms Interval between checks for partitions that need an unclean leader.
unstable.api.versions.enable Whether versions under development are offered.
unstable.feature.versions.enable Whether feature levels under development may be used.
leader.replication.throttled.rate Bytes per second that throttled leaders may send during a reassignment.
follower.replication.throttled.rate Bytes per second that throttled followers may take during a reassignment.
replica.alter.log.dirs.io.max.bytes.per.second Bytes per second that moves between log directories may take.${WITHOUT_EFFECT}
`;

/** Documentation by key. */
export function brokerKeyTexts(): ReadonlyMap<string, string> {
  const byKey = new Map<string, string>();
  for (const line of texts.split('\n')) {
    const blank = line.indexOf(' ');
    if (blank < 0) continue;
    const key = line.slice(0, blank);
    const hasEffect = withoutEffectHere([key]).length === 0;
    byKey.set(key, line.slice(blank + 1) + (hasEffect ? '' : WITHOUT_EFFECT));
  }
  return byKey;
}
