/** The names of the framings, as the console, the command line and the HTTP API take them. */

/** Where a key or value names its schema. */
export const ID_FORMS = {
  confluent: "Confluent's prefix",
  'confluent-guid': "Confluent's prefix with the GUID",
  'confluent-header': "Confluent's header with the id",
  'confluent-header-guid': "Confluent's header with the GUID",
  apicurio: "Apicurio's prefix with an id of 8 bytes",
  'apicurio-header': "Apicurio's header with the global id",
  'apicurio-header-content': "Apicurio's header with the content id",
  'apicurio-json': "Apicurio's JSON envelope",
} as const;

/** What precedes a Protobuf payload to name its message. */
const MESSAGE_FORMS = ['indexes', 'name', 'name-indexes', 'bare'] as const;

export type IdForm = keyof typeof ID_FORMS;
export type MessageForm = (typeof MESSAGE_FORMS)[number];
/** The message form is left out where it is the usual one of that serializer. */
export type Framing = IdForm | `${IdForm}+${MessageForm}`;

const FRAMINGS: ReadonlySet<string> = new Set(
  Object.keys(ID_FORMS).flatMap((form) =>
    /^confluent-header|json$/.test(form) ? form : [form, ...MESSAGE_FORMS.map((one) => `${form}+${one}`)],
  ),
);

export const isFraming = (text: string): text is Framing => FRAMINGS.has(text);

export const EXPECTED_FRAMING = `one of ${Object.keys(ID_FORMS).join(', ')}`;
