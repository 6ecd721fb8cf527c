openapi: 3.1.0
info:
  title: Pyralog schema registry
  version: '1'
  description: >-
    The API of Confluent Schema Registry. Every path may be prefixed with /contexts/{context} and with
    /apis/ccompat/v7. Bodies may also have the types application/vnd.schemaregistry.v1+json, which is the default of
    responses, and application/vnd.schemaregistry+json. See registry.md.
servers:
  - url: http://localhost:8081
security: [{}, { basic: [] }, { bearer: [] }]
paths:
  /:
    get:
      summary: Check that the registry responds
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object } } } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Check that the registry responds
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas:
    get:
      summary: List schemas, at most 1000
      parameters:
        - $ref: '#/components/parameters/subjectPrefix'
        - $ref: '#/components/parameters/aliases'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/latestOnly'
        - $ref: '#/components/parameters/ruleType'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/Schema' } } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/types:
    get:
      summary: List the schema types
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/SchemaType' } } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/ids/{id}:
    get:
      summary: Get a schema by id
      parameters:
        - $ref: '#/components/parameters/id'
        - $ref: '#/components/parameters/subjectHint'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/referenceFormat'
        - $ref: '#/components/parameters/findTags'
        - $ref: '#/components/parameters/fetchMaxId'
        - $ref: '#/components/parameters/includeSubjects'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/ids/{id}/schema:
    get:
      summary: Get the bare text of a schema
      parameters:
        - $ref: '#/components/parameters/id'
        - $ref: '#/components/parameters/subjectHint'
        - $ref: '#/components/parameters/format'
      responses:
        '200': { description: OK, content: { application/json: { schema: {} } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/ids/{id}/subjects:
    get:
      summary: List the subjects that have an id
      parameters:
        - $ref: '#/components/parameters/id'
        - $ref: '#/components/parameters/subjectHint'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: string } } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/ids/{id}/versions:
    get:
      summary: List the versions that have an id
      parameters:
        - $ref: '#/components/parameters/id'
        - $ref: '#/components/parameters/subjectHint'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/SubjectVersion' } } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/guids/{guid}:
    get:
      summary: Get a schema by GUID
      parameters:
        - $ref: '#/components/parameters/guid'
        - $ref: '#/components/parameters/format'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
  /schemas/guids/{guid}/ids:
    get:
      summary: List the ids of a GUID in all contexts
      parameters:
        - $ref: '#/components/parameters/guid'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/ContextId' } } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects:
    get:
      summary: List subjects
      parameters:
        - $ref: '#/components/parameters/subjectPrefix'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/deletedOnly'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: string } } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}:
    post:
      summary: Look up a schema in a subject
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/normalize'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/deleted'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/SchemaInput' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete a subject, and return its versions
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/permanent'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: integer } } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/metadata:
    get:
      summary: Get the newest version with these metadata properties
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/value'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/deleted'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/versions:
    get:
      summary: List versions
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/deletedOnly'
        - $ref: '#/components/parameters/deletedAsNegative'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: integer } } } } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Register a schema, or return the version that has it
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/normalize'
        - $ref: '#/components/parameters/format'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/SchemaInput' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/versions/{version}:
    get:
      summary: Get a version
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/referenceFormat'
        - $ref: '#/components/parameters/findTags'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Schema' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete a version, and return its number
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/permanent'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: integer } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/versions/{version}/schema:
    get:
      summary: Get the bare text of a version
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/format'
      responses:
        '200': { description: OK, content: { application/json: { schema: {} } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/versions/{version}/tags:
    post:
      summary: Edit tags (not supported)
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
      responses:
        '422': { description: Always. Register a version that has the tags in its schema or metadata. }
  /subjects/{subject}/versions/{version}/referencedby:
    get:
      summary: List the ids that refer to a version
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: integer } } } } }
        default: { $ref: '#/components/responses/Error' }
  /subjects/{subject}/versions/{version}/referencedBy:
    get:
      summary: The same, as Redpanda also spells it
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/deleted'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: integer } } } } }
        default: { $ref: '#/components/responses/Error' }
  /compatibility/subjects/{subject}/versions:
    post:
      summary: Test a schema as a registration would
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/verbose'
        - $ref: '#/components/parameters/normalize'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/SchemaInput' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Compatibility' } } } }
        default: { $ref: '#/components/responses/Error' }
  /compatibility/subjects/{subject}/versions/{version}:
    post:
      summary: Test a schema against one version
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/verbose'
        - $ref: '#/components/parameters/normalize'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/SchemaInput' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Compatibility' } } } }
        default: { $ref: '#/components/responses/Error' }
  /config:
    get:
      summary: Get the config of the default context
      parameters:
        - $ref: '#/components/parameters/defaultToGlobal'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change the config of the default context
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/ConfigUpdate' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/ConfigUpdate' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete the config of the default context, and return it
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } } }
        default: { $ref: '#/components/responses/Error' }
  /config/{subject}:
    get:
      summary: Get the config of a subject or context
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/defaultToGlobal'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change the config of a subject or context
      parameters:
        - $ref: '#/components/parameters/subject'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/ConfigUpdate' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/ConfigUpdate' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete the config of a subject or context, and return it
      parameters:
        - $ref: '#/components/parameters/subject'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } } }
        default: { $ref: '#/components/responses/Error' }
  /mode:
    get:
      summary: Get the mode of the default context
      parameters:
        - $ref: '#/components/parameters/defaultToGlobal'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change the mode of the default context
      parameters:
        - $ref: '#/components/parameters/force'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete the mode of the default context, and return it
      parameters:
        - $ref: '#/components/parameters/recursive'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
  /mode/{subject}:
    get:
      summary: Get the mode of a subject or context
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/defaultToGlobal'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change the mode of a subject or context
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/force'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete the mode of a subject or context, and return it
      parameters:
        - $ref: '#/components/parameters/subject'
        - $ref: '#/components/parameters/recursive'
      responses:
        '200': { description: OK, content: { application/json: { schema: { $ref: '#/components/schemas/Mode' } } } }
        default: { $ref: '#/components/responses/Error' }
  /contexts:
    get:
      summary: List contexts
      parameters:
        - $ref: '#/components/parameters/contextPrefix'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, items: { type: string } } } } }
        default: { $ref: '#/components/responses/Error' }
  /contexts/{context}:
    delete:
      summary: Delete an empty context
      parameters:
        - $ref: '#/components/parameters/context'
      responses:
        '204': { description: Deleted }
        default: { $ref: '#/components/responses/Error' }
  /v1/metadata/id:
    get:
      summary: Get the id of the cluster
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object, properties: { scope: { type: object } } } } } }
        default: { $ref: '#/components/responses/Error' }
  /v1/metadata/version:
    get:
      summary: Get Pyralog's version
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object, properties: { version: { type: string }, commitId: { type: string } } } } } }
        default: { $ref: '#/components/responses/Error' }
  /v1/metadata/deployment:
    get:
      summary: Get the attributes of the deployment, which are always empty
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object, properties: { attributes: { type: array, maxItems: 0, items: {} } } } } } }
        default: { $ref: '#/components/responses/Error' }
  /status/ready:
    get:
      summary: Succeeds when this broker has read all schemas, as in Redpanda
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: object } } } }
        default: { $ref: '#/components/responses/Error' }
  /associations/resources/{namespace}/{name}:
    get:
      summary: List the associations of a topic, which is always empty
      parameters:
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/name'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, maxItems: 0, items: {} } } } }
        default: { $ref: '#/components/responses/Error' }
  /associations/resources/{name}:
    get:
      summary: List the associations of a resource id, which is always empty
      parameters:
        - $ref: '#/components/parameters/name'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, maxItems: 0, items: {} } } } }
        default: { $ref: '#/components/responses/Error' }
  /associations/subjects/{name}:
    get:
      summary: List the associations of a subject, which is always empty
      parameters:
        - $ref: '#/components/parameters/name'
      responses:
        '200': { description: OK, content: { application/json: { schema: { type: array, maxItems: 0, items: {} } } } }
        default: { $ref: '#/components/responses/Error' }
components:
  securitySchemes:
    basic: { type: http, scheme: basic }
    bearer: { type: http, scheme: bearer }
  responses:
    Error:
      description: The status is the first three digits of error_code.
      content:
        application/json:
          schema: { type: object, properties: { error_code: { type: integer }, message: { type: string } } }
  parameters:
    id: { name: id, in: path, required: true, schema: { type: integer }, description: 'A schema id' }
    guid: { name: guid, in: path, required: true, schema: { type: string }, description: 'A GUID' }
    subject: { name: subject, in: path, required: true, schema: { type: string }, description: 'A subject; :.name:subject in a context' }
    version: { name: version, in: path, required: true, schema: { type: string }, description: 'A number from 1, or -1 or latest' }
    context: { name: context, in: path, required: true, schema: { type: string }, description: 'A context, such as .name' }
    namespace: { name: namespace, in: path, required: true, schema: { type: string }, description: 'A cluster id' }
    name: { name: name, in: path, required: true, schema: { type: string }, description: 'A topic' }
    subjectHint: { name: subject, in: query, schema: { type: string }, description: 'Selects the context of the id' }
    subjectPrefix: { name: subjectPrefix, in: query, schema: { type: string }, description: 'Stays in one context, unless it starts with :*:' }
    contextPrefix: { name: contextPrefix, in: query, schema: { type: string }, description: 'Filters by prefix' }
    offset: { name: offset, in: query, schema: { type: integer }, description: 'Skips this many entries' }
    limit: { name: limit, in: query, schema: { type: integer }, description: 'The most entries to return' }
    deleted: { name: deleted, in: query, schema: { type: boolean, default: false }, description: 'Includes soft-deleted versions' }
    deletedOnly: { name: deletedOnly, in: query, schema: { type: boolean, default: false }, description: 'Lists only what is soft-deleted' }
    deletedAsNegative: { name: deletedAsNegative, in: query, schema: { type: boolean, default: false }, description: 'Lists soft-deleted versions as negative numbers' }
    latestOnly: { name: latestOnly, in: query, schema: { type: boolean, default: false }, description: 'Only the latest version of each subject' }
    aliases: { name: aliases, in: query, schema: { type: boolean, default: false }, description: 'Also matches the prefix against aliases, and lists them' }
    ruleType: { name: ruleType, in: query, schema: { type: string }, description: 'Only schemas with a rule of this type' }
    format: { name: format, in: query, schema: { type: string }, description: 'resolved inlines Avro references; serialized returns a base64 Protobuf descriptor; ignore_extensions omits Protobuf extensions and custom options' }
    referenceFormat: { name: referenceFormat, in: query, schema: { type: string }, description: 'qualified adds the context to referenced subjects' }
    findTags: { name: findTags, in: query, schema: { type: array, items: { type: string } }, description: 'Lists the records and fields with one of these tags; * matches any' }
    fetchMaxId: { name: fetchMaxId, in: query, schema: { type: boolean, default: false }, description: 'Adds the highest id of the context' }
    includeSubjects: { name: includeSubjects, in: query, schema: { type: boolean, default: false }, description: 'Adds the subjects that have the id, as in Karapace' }
    normalize: { name: normalize, in: query, schema: { type: boolean, default: false }, description: 'Normalizes the schema first' }
    permanent: { name: permanent, in: query, schema: { type: boolean, default: false }, description: 'Erases what is already soft-deleted' }
    verbose: { name: verbose, in: query, schema: { type: boolean, default: false }, description: 'Adds the reasons' }
    key: { name: key, in: query, schema: { type: array, items: { type: string } }, description: 'Names of metadata properties' }
    value: { name: value, in: query, schema: { type: array, items: { type: string } }, description: 'Their values, in the same order' }
    defaultToGlobal: { name: defaultToGlobal, in: query, schema: { type: boolean, default: false }, description: 'Falls back to the context, the global scope and the default' }
    force: { name: force, in: query, schema: { type: boolean, default: false }, description: 'Allows IMPORT although subjects exist' }
    recursive: { name: recursive, in: query, schema: { type: boolean, default: false }, description: 'Also deletes the modes of the subjects in the context' }
  schemas:
    SchemaType: { enum: [AVRO, JSON, PROTOBUF] }
    Level: { enum: [NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE] }
    Reference:
      type: object
      required: [name, subject, version]
      properties:
        name: { type: string }
        subject: { type: string }
        version: { type: integer }
    Metadata:
      type: object
      properties:
        tags: { type: object, additionalProperties: { type: array, items: { type: string } } }
        properties: { type: object, additionalProperties: { type: string } }
        sensitive: { type: array, items: { type: string } }
    Rule:
      type: object
      required: [name, type]
      properties:
        name: { type: string }
        doc: { type: string }
        kind: { enum: [TRANSFORM, CONDITION] }
        mode: { enum: [UPGRADE, DOWNGRADE, UPDOWN, WRITE, READ, WRITEREAD] }
        type: { type: string }
        tags: { type: array, items: { type: string } }
        params: { type: object, additionalProperties: { type: string } }
        expr: { type: string }
        onSuccess: { type: string }
        onFailure: { type: string }
        disabled: { type: boolean }
    RuleSet:
      type: object
      properties:
        migrationRules: { type: array, items: { $ref: '#/components/schemas/Rule' } }
        domainRules: { type: array, items: { $ref: '#/components/schemas/Rule' } }
        encodingRules: { type: array, items: { $ref: '#/components/schemas/Rule' } }
        enableAt: { enum: [ALL, CLIENT, GATEWAY, SERVER, NONE] }
    SchemaInput:
      type: object
      properties:
        schema: { type: string }
        schemaType: { $ref: '#/components/schemas/SchemaType' }
        references: { type: array, items: { $ref: '#/components/schemas/Reference' } }
        metadata: { $ref: '#/components/schemas/Metadata' }
        ruleSet: { $ref: '#/components/schemas/RuleSet' }
        id: { type: integer }
        version: { type: integer }
    Schema:
      type: object
      allOf: [{ $ref: '#/components/schemas/SchemaInput' }]
      required: [schema, schemaType, guid]
      properties:
        subject: { type: string }
        guid: { type: string, format: uuid }
        ts: { type: integer, format: int64 }
        deleted: { type: boolean }
        maxId: { type: integer }
        schemaTags:
          type: array
          items:
            type: object
            properties:
              schemaEntity:
                type: object
                properties:
                  entityPath: { type: string }
                  entityType: { enum: [sr_record, sr_field] }
              tags: { type: array, items: { type: string } }
        aliases: { type: array, items: { type: string } }
    SubjectVersion:
      type: object
      properties:
        subject: { type: string }
        version: { type: integer }
    ContextId:
      type: object
      properties:
        context: { type: string }
        id: { type: integer }
    Compatibility:
      type: object
      properties:
        is_compatible: { type: boolean }
        messages: { type: array, items: { type: string } }
    ConfigFields:
      type: object
      properties:
        alias: { type: string }
        aliasForDeks: { type: string }
        normalize: { type: boolean }
        validateFields: { type: boolean }
        validateNewSchemas: { type: boolean }
        validateRules: { type: boolean }
        compatibilityPolicy: { enum: [STRICT, LENIENT] }
        compatibilityGroup: { type: string }
        defaultMetadata: { $ref: '#/components/schemas/Metadata' }
        overrideMetadata: { $ref: '#/components/schemas/Metadata' }
        defaultRuleSet: { $ref: '#/components/schemas/RuleSet' }
        overrideRuleSet: { $ref: '#/components/schemas/RuleSet' }
    Config:
      type: object
      allOf: [{ $ref: '#/components/schemas/ConfigFields' }]
      properties:
        compatibilityLevel: { $ref: '#/components/schemas/Level' }
    ConfigUpdate:
      type: object
      allOf: [{ $ref: '#/components/schemas/ConfigFields' }]
      properties:
        compatibility: { $ref: '#/components/schemas/Level' }
    Mode:
      type: object
      properties:
        mode: { enum: [READWRITE, READONLY, READONLY_OVERRIDE, IMPORT, FORWARD] }
