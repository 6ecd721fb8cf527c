/** Recognizes the consumers that send another Fetch after an empty response. Any other client keeps its wait. */
import type { FetchRequest, OffsetCommitRequest } from '../../../protocol';
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import type { RequestContext } from '../../handlers/common/handler';
import { isLibrdkafka } from '../../telemetry/client-software';
import { KafkaJsVersion } from '../kafkajs-signs';
import type { Wrapper } from '../workaround';
import { clientOf, REMEMBERED_MAX } from './clients';
import { KafkaGoReaders, KafkaGoVersion } from './kafka-go-readers';

const JAVA = 'apache-kafka-java';
const FRANZ_GO = 'kgo';
/** These libraries offer applications no single Fetch. */
const ALWAYS_LOOPING: ReadonlySet<string> = new Set([JAVA, 'kafka-python', 'aiokafka']);

const WITHOUT_SESSION = -1;
const FIRST_VERSION_WITH_SESSIONS = 7;
const SARAMA_WAIT_MS = 500;

function remember(clients: Set<string>, context: RequestContext): void {
  const client = clientOf(context);
  if (clients.size >= REMEMBERED_MAX && !clients.has(client)) clients.clear();
  clients.add(client);
}

export class PollLoops {
  /** KafkaJS does not greet on the connections that fetch, so its others speak for them. */
  readonly #kafkaJsClients = new Set<string>();
  readonly #kafkaGo = new KafkaGoReaders();

  /** By API key. */
  readonly observers: Readonly<Record<number, Wrapper>> = {
    2: observer((_request, context) => this.#kafkaGo.onLookUp(context)),
    3: observer((_request, context) => {
      if (context.header.apiVersion === KafkaJsVersion.metadata) remember(this.#kafkaJsClients, context);
    }),
    8: observer((request: OffsetCommitRequest, context) => {
      if (context.header.apiVersion === KafkaGoVersion.offsetCommit) this.#kafkaGo.onCommit(request, context);
    }),
  };

  fetchesAgain(request: FetchRequest, context: RequestContext): boolean {
    const { connection, header } = context;
    if (connection.listenerName === IN_PROCESS_LISTENER) return false;
    const software = connection.client?.software?.name;
    const hasSession = header.apiVersion >= FIRST_VERSION_WITH_SESSIONS && request.sessionEpoch >= 0;
    if (software !== undefined && (ALWAYS_LOOPING.has(software) || isLibrdkafka(software))) return true;
    // The defaults of these two libraries' raw requests differ from what their consumers send.
    if (software === FRANZ_GO) return hasSession;
    if (software === 'sarama')
      return (
        header.apiVersion >= FIRST_VERSION_WITH_SESSIONS &&
        request.sessionEpoch === WITHOUT_SESSION &&
        request.maxWaitMs <= SARAMA_WAIT_MS
      );
    if (software !== undefined) return false;
    if (header.apiVersion === KafkaGoVersion.fetch) return this.#kafkaGo.onFetch(request, context);
    // @platformatic/kafka is left out, because a stream with `maxFetches` counts empty responses, and no request shows that option.
    return header.apiVersion === KafkaJsVersion.fetch && this.#kafkaJsClients.has(clientOf(context));
  }

  isShareConsumer({ connection }: RequestContext): boolean {
    const software = connection.client?.software?.name;
    return software === JAVA || software === FRANZ_GO || isLibrdkafka(software);
  }

  /** Two consumers that share a connection would end each other's polls for ever. Java closes its session with a second Fetch. */
  hasOneFetcher({ connection }: RequestContext): boolean {
    return connection.client?.software?.name === JAVA;
  }
}

const observer =
  <Request>(observe: (request: Request, context: RequestContext) => void): Wrapper<Request> =>
  (inner, request, context) => {
    observe(request, context);
    return inner.handle(request, context);
  };
