/**
 * Recognizes the consumers that send another Fetch after an empty response. Any other client keeps its wait. librdkafka and KafkaJS
 * show that response to the program, which may stop there, so they count only with their default wait.
 */
import type { FetchRequest, OffsetCommitRequest, ShareFetchRequest } from '../../../protocol';
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import type { ConnectionInfo, RequestContext } from '../../handlers/common/handler';
import { isLibrdkafka } from '../../telemetry/client-software';
import { KafkaJsVersion, Signs } from '../kafkajs-signs';
import type { Wrapper } from '../workaround';
import { clientOf, REMEMBERED_MAX } from './clients';
import { KafkaGoReaders, KafkaGoVersion } from './kafka-go-readers';

const JAVA = 'apache-kafka-java';
const FRANZ_GO = 'kgo';
/** These libraries offer applications no single Fetch. */
const ALWAYS_LOOPING: ReadonlySet<string> = new Set([JAVA, 'kafka-python', 'aiokafka']);

const WITHOUT_SESSION = -1;
const FIRST_VERSION_WITH_SESSIONS = 7;
/** The default waits. The usual one is that of all other libraries, and of all share consumers. */
const WaitMs = { usual: 500, franzGo: 5_000, kafkaJs: 5_000 } as const;

function remember(clients: Set<string>, context: RequestContext): void {
  const client = clientOf(context);
  if (clients.size >= REMEMBERED_MAX && !clients.has(client)) clients.clear();
  clients.add(client);
}

export class PollLoops {
  readonly #signs = new WeakMap<ConnectionInfo, Signs>();
  /** KafkaJS shows no signs on the connections that fetch, so its others speak for them. */
  readonly #kafkaJsClients = new Set<string>();
  readonly #kafkaGo = new KafkaGoReaders();

  /** By API key. */
  readonly observers: Readonly<Record<number, Wrapper>> = {
    2: observer((_request, context) => this.#kafkaGo.onLookUp(context)),
    3: observer((_request, context) => {
      this.#signsOf(context).noteMetadata(context.header.apiVersion);
      if (this.#isLikeKafkaJs(context, KafkaJsVersion.metadata)) remember(this.#kafkaJsClients, context);
    }),
    8: observer((request: OffsetCommitRequest, context) => {
      if (context.header.apiVersion === KafkaGoVersion.offsetCommit) this.#kafkaGo.onCommit(request, context);
    }),
    18: observer((_request, context) => this.#signsOf(context).noteApiVersions(context.header.apiVersion)),
  };

  fetchesAgain(request: FetchRequest, context: RequestContext): boolean {
    const { connection, header } = context;
    if (connection.listenerName === IN_PROCESS_LISTENER) return false;
    const { maxWaitMs, sessionEpoch } = request;
    const software = connection.client?.software?.name;
    const knowsSessions = header.apiVersion >= FIRST_VERSION_WITH_SESSIONS;
    if (software !== undefined && ALWAYS_LOOPING.has(software)) return true;
    if (isLibrdkafka(software)) return maxWaitMs === WaitMs.usual;
    // The defaults of these two libraries' raw requests differ from what their consumers send.
    if (software === FRANZ_GO) return knowsSessions && sessionEpoch >= 0;
    if (software === 'sarama')
      return knowsSessions && sessionEpoch === WITHOUT_SESSION && maxWaitMs <= WaitMs.usual;
    if (software !== undefined) return false;
    if (header.apiVersion === KafkaGoVersion.fetch) return this.#kafkaGo.onFetch(request, context);
    // @platformatic/kafka is left out, because a stream with `maxFetches` counts empty responses, and no request shows that option.
    return (
      maxWaitMs === WaitMs.kafkaJs &&
      this.#kafkaJsClients.has(clientOf(context)) &&
      this.#isLikeKafkaJs(context, KafkaJsVersion.fetch)
    );
  }

  isShareConsumer({ connection }: RequestContext): boolean {
    const software = connection.client?.software?.name;
    return software === JAVA || software === FRANZ_GO || isLibrdkafka(software);
  }

  /** For a client that fetches again. Those that do not name their software are recognized only with their default wait. */
  isDefaultFetch({ maxWaitMs }: FetchRequest, { connection }: RequestContext): boolean {
    const software = connection.client?.software?.name;
    return software === undefined || maxWaitMs === (software === FRANZ_GO ? WaitMs.franzGo : WaitMs.usual);
  }

  isDefaultShareFetch({ maxWaitMs }: ShareFetchRequest): boolean {
    return maxWaitMs === WaitMs.usual;
  }

  /** Two consumers that share a connection would end each other's polls for ever. Java closes its session with a second Fetch. */
  hasOneFetcher({ connection }: RequestContext): boolean {
    return connection.client?.software?.name === JAVA;
  }

  #isLikeKafkaJs(context: RequestContext, itsVersion: number): boolean {
    return context.header.apiVersion === itsVersion && this.#signsOf(context).mayHaveGateway;
  }

  #signsOf({ connection }: RequestContext): Signs {
    return this.#signs.getOrInsertComputed(connection, () => new Signs());
  }
}

const observer =
  <Request>(observe: (request: Request, context: RequestContext) => void): Wrapper<Request> =>
  (inner, request, context) => {
    observe(request, context);
    return inner.handle(request, context);
  };
