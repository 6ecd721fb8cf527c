openapi: 3.1.0
info:
  title: Pyralog HTTP API
  version: '3'
  description: Compatible with versions 2 and 3 of Confluent REST Proxy. http-api.md describes the behaviour.
servers: [ { url: http://localhost:8082 } ]
security: [ {}, { basic: [] }, { bearer: [] } ]
paths:
  /:
    get:
      summary: Check that the server responds
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Empty' } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Check that the server responds
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Empty' } }
        default: { $ref: '#/components/responses/Error' }
  /brokers:
    get:
      summary: List the ids of the brokers
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/BrokerIds' } }
        default: { $ref: '#/components/responses/Error' }
  /topics:
    get:
      summary: List the names of the topics
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { type: array, items: { type: string } } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}:
    parameters: [ { $ref: '#/components/parameters/topic' } ]
    get:
      summary: Describe a topic
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/TopicV2' } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Produce to a topic
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/ProduceResponse' } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}/partitions:
    parameters: [ { $ref: '#/components/parameters/topic' } ]
    get:
      summary: List the partitions
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json:
              schema: { type: array, items: { $ref: '#/components/schemas/PartitionV2' } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}/partitions/{partition}:
    parameters:
      - { $ref: '#/components/parameters/topic' }
      - { $ref: '#/components/parameters/partition' }
    get:
      summary: Describe a partition
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/PartitionV2' } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Produce to a partition
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/ProduceRequest' } }
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/ProduceResponse' } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}/partitions/{partition}/offsets:
    parameters:
      - { $ref: '#/components/parameters/topic' }
      - { $ref: '#/components/parameters/partition' }
    get:
      summary: Get the first and the end offset
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/OffsetRange' } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}/records:
    parameters: [ { $ref: '#/components/parameters/topic' } ]
    get:
      summary: Read a topic without a group
      tags: [ v2 ]
      parameters:
        - name: offset
          in: query
          description: earliest, latest, an offset, or -N for the last N offsets of each partition.
          schema: { type: string }
        - name: timestamp
          in: query
          description: Starts at this time.
          schema: { type: string }
        - name: cursor
          in: query
          description: From the previous response.
          schema: { type: string }
        - name: format
          in: query
          schema:
            type: string
            enum: [ binary, json, avro, jsonschema, protobuf, string ]
        - name: key_format
          in: query
          schema:
            type: string
            enum: [ binary, json, avro, jsonschema, protobuf, string ]
        - { name: count, in: query, schema: { type: integer } }
        - { name: limit, in: query, description: The same as count, schema: { type: integer } }
        - { name: max_bytes, in: query, schema: { type: integer, format: int64 } }
        - name: timeout
          in: query
          description: Milliseconds to wait for the first record.
          schema: { type: integer }
        - name: isolation_level
          in: query
          schema: { type: string, enum: [ read_uncommitted, read_committed ], default: read_committed }
        - name: allow_partial
          in: query
          description: Leaves out the partitions that have no leader, instead of failing. True by default, unless the read starts at earliest or its response has no cursor.
          schema: { type: boolean }
        - { name: Last-Event-ID, in: header, schema: { type: string } }
      responses:
        '200':
          description: Success
          content:
            application/json: { schema: { $ref: '#/components/schemas/Page' } }
            text/event-stream: { schema: { type: string } }
        default: { $ref: '#/components/responses/Error' }
  /topics/{topic}/partitions/{partition}/records:
    parameters:
      - { $ref: '#/components/parameters/topic' }
      - { $ref: '#/components/parameters/partition' }
    get:
      summary: Read a partition without a group
      tags: [ v2 ]
      parameters:
        - name: offset
          in: query
          description: earliest, latest, an offset, or -N for the last N offsets of each partition.
          schema: { type: string }
        - name: timestamp
          in: query
          description: Starts at this time.
          schema: { type: string }
        - name: cursor
          in: query
          description: From the previous response.
          schema: { type: string }
        - name: format
          in: query
          schema:
            type: string
            enum: [ binary, json, avro, jsonschema, protobuf, string ]
        - name: key_format
          in: query
          schema:
            type: string
            enum: [ binary, json, avro, jsonschema, protobuf, string ]
        - { name: count, in: query, schema: { type: integer } }
        - { name: limit, in: query, description: The same as count, schema: { type: integer } }
        - { name: max_bytes, in: query, schema: { type: integer, format: int64 } }
        - name: timeout
          in: query
          description: Milliseconds to wait for the first record.
          schema: { type: integer }
        - name: isolation_level
          in: query
          schema: { type: string, enum: [ read_uncommitted, read_committed ], default: read_committed }
        - name: allow_partial
          in: query
          description: Leaves out the partitions that have no leader, instead of failing. True by default, unless the read starts at earliest or its response has no cursor.
          schema: { type: boolean }
        - { name: Last-Event-ID, in: header, schema: { type: string } }
      responses:
        '200':
          description: Success
          content:
            application/json: { schema: { $ref: '#/components/schemas/Page' } }
            application/vnd.kafka.binary.v2+json: { schema: { type: array, items: { type: object }, description: The records of a page. The media types of the other formats give the same. } }
            text/event-stream: { schema: { type: string } }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}:
    parameters: [ { $ref: '#/components/parameters/group' } ]
    post:
      summary: Create a consumer instance
      tags: [ v2 ]
      requestBody:
        required: false
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/InstanceConfig' } }
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Instance' } }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    delete:
      summary: Delete the instance
      tags: [ v2 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/subscription:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Subscribe
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    get:
      summary: Get the subscribed topics
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Subscription' } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Unsubscribe
      tags: [ v2 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/assignments:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Assign partitions
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    get:
      summary: Get the assigned partitions
      tags: [ v2 ]
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/positions:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Seek to offsets or times
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Positions' } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/positions/beginning:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Seek to the beginning
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/positions/end:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Seek to the end
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/offsets:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    post:
      summary: Commit each given offset plus one, or all positions
      description: After an event stream, the offsets are required.
      tags: [ v2 ]
      requestBody:
        required: false
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
      responses:
        '200':
          description: Success
          content: { application/vnd.kafka.v2+json: { schema: { type: array, maxItems: 0 } } }
        default: { $ref: '#/components/responses/Error' }
    get:
      summary: Get committed offsets
      tags: [ v2 ]
      requestBody:
        required: true
        content:
          application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.binary.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.json.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.avro.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.jsonschema.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
          application/vnd.kafka.protobuf.v2+json: { schema: { $ref: '#/components/schemas/Partitions' } }
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Offsets' } }
        default: { $ref: '#/components/responses/Error' }
  /consumers/{group}/instances/{instance}/records:
    parameters:
      - { $ref: '#/components/parameters/group' }
      - { $ref: '#/components/parameters/instance' }
    get:
      summary: Read records
      tags: [ v2 ]
      parameters:
        - { name: timeout, in: query, schema: { type: integer } }
        - { name: count, in: query, schema: { type: integer } }
        - { name: limit, in: query, description: The same as count, schema: { type: integer } }
        - { name: max_bytes, in: query, schema: { type: integer, format: int64 } }
        - name: include
          in: query
          description: headers, timestamp, or both with a comma.
          schema: { type: string }
        - name: Last-Event-ID
          in: header
          description: An event stream resumes after this event, or else at the committed offsets.
          schema: { type: string }
      responses:
        '200':
          description: Success
          content:
            application/vnd.kafka.binary.v2+json: { schema: { type: array, items: { $ref: '#/components/schemas/Record' } } }
            application/vnd.kafka.json.v2+json: { schema: { type: array, items: { $ref: '#/components/schemas/Record' } } }
            application/vnd.kafka.avro.v2+json: { schema: { type: array, items: { $ref: '#/components/schemas/Record' } } }
            application/vnd.kafka.jsonschema.v2+json: { schema: { type: array, items: { $ref: '#/components/schemas/Record' } } }
            application/vnd.kafka.protobuf.v2+json: { schema: { type: array, items: { $ref: '#/components/schemas/Record' } } }
            text/event-stream: { schema: { type: string } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters:
    get:
      summary: List clusters
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ClusterList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: Describe a cluster
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Cluster' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: List brokers
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/BrokerList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/{broker_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/broker_id' }
    get:
      summary: Describe a broker
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Broker' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/{broker_id}/partition-replicas:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/broker_id' }
    get:
      summary: List the replicas on a broker
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ReplicaList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: List topics
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/TopicList' } } }
        default: { $ref: '#/components/responses/Error' }
      parameters:
        - { name: include_authorized_operations, in: query, schema: { type: boolean } }
    post:
      summary: Create a topic
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewTopic' } } }
      responses:
        '201':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Topic' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    get:
      summary: Describe a topic
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Topic' } } }
        default: { $ref: '#/components/responses/Error' }
      parameters:
        - { name: include_authorized_operations, in: query, schema: { type: boolean } }
    patch:
      summary: Add partitions
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/PartitionCount' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Topic' } } }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete a topic
      tags: [ v3 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    get:
      summary: List partitions
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/PartitionList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: Describe a partition
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Partition' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/offset:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: Get the first offset of a partition, and the one after its last record
      tags: [ v3 ]
      parameters:
        - { name: offset_type, in: query, schema: { type: string, enum: [ earliest_and_latest ] } }
      responses:
        '200':
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: { earliest_offset: { type: integer }, latest_offset: { type: integer } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: List replicas
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ReplicaList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas/{broker_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
      - { $ref: '#/components/parameters/broker_id' }
    get:
      summary: Describe a replica
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Replica' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/reassignment:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: Describe a reassignment, or list them with - as the partition or the topic
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: '#/components/schemas/Reassignment' }
                  - { $ref: '#/components/schemas/ReassignmentList' }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/records:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    post:
      summary: Produce a record or a stream of records; each gets a line with its result
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewRecord' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RecordResult' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/records:batch:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    post:
      summary: Produce a batch
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Batch' } } }
      responses:
        '207':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/BatchResult' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/-/configs:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
    get:
      summary: List the settings of all topics
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/configs:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    get:
      summary: List topic settings
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/name' }
    get:
      summary: Describe a topic setting
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change a topic setting
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigValue' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Reset a topic setting
      tags: [ v3 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/topics/{topic_name}/configs:alter:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/topic_name' }
    post:
      summary: Change several topic settings
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/-/configs:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
    get:
      summary: List the settings of all brokers
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/{broker_id}/configs:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/broker_id' }
    get:
      summary: List broker settings
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/broker_id' }
      - { $ref: '#/components/parameters/name' }
    get:
      summary: Describe a broker setting
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change a broker setting
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigValue' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Reset a broker setting
      tags: [ v3 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/brokers/{broker_id}/configs:alter:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/broker_id' }
    post:
      summary: Change several broker settings
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/broker-configs:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: List cluster-wide settings
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/broker-configs/{name}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/name' }
    get:
      summary: Describe a cluster-wide setting
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Config' } } }
        default: { $ref: '#/components/responses/Error' }
    put:
      summary: Change a cluster-wide setting
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigValue' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Reset a cluster-wide setting
      tags: [ v3 ]
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/broker-configs:alter:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    post:
      summary: Change several cluster-wide settings
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: List consumer groups
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content:
            application/json: { schema: { $ref: '#/components/schemas/ConsumerGroupList' } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
    get:
      summary: Describe a consumer group
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConsumerGroup' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
    get:
      summary: List members
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConsumerList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
      - { $ref: '#/components/parameters/consumer_id' }
    get:
      summary: Describe a member
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Consumer' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
      - { $ref: '#/components/parameters/consumer_id' }
    get:
      summary: List assigned partitions
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/AssignmentList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments/{topic_name}/partitions/{partition_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
      - { $ref: '#/components/parameters/consumer_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: Describe an assigned partition
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Assignment' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
    get:
      summary: List lags
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/LagList' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags/{topic_name}/partitions/{partition_id}:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
      - { $ref: '#/components/parameters/topic_name' }
      - { $ref: '#/components/parameters/partition_id' }
    get:
      summary: Describe a lag
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Lag' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lag-summary:
    parameters:
      - { $ref: '#/components/parameters/cluster_id' }
      - { $ref: '#/components/parameters/consumer_group_id' }
    get:
      summary: Get the largest and the total lag
      tags: [ v3 ]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/LagSummary' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/acls:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    get:
      summary: Search ACLs
      tags: [ v3 ]
      parameters:
        - name: resource_type
          in: query
          schema:
            type: string
            enum:
              - ANY
              - TOPIC
              - GROUP
              - CLUSTER
              - TRANSACTIONAL_ID
              - DELEGATION_TOKEN
              - USER
        - { name: resource_name, in: query, schema: { type: string } }
        - name: pattern_type
          in: query
          schema: { type: string, enum: [ ANY, MATCH, LITERAL, PREFIXED ] }
        - { name: principal, in: query, schema: { type: string } }
        - { name: host, in: query, schema: { type: string } }
        - { name: operation, in: query, schema: { type: string } }
        - name: permission
          in: query
          schema: { type: string, enum: [ ANY, DENY, ALLOW ] }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/AclList' } } }
        default: { $ref: '#/components/responses/Error' }
    post:
      summary: Create an ACL
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewAcl' } } }
      responses:
        '201': { description: Success }
        default: { $ref: '#/components/responses/Error' }
    delete:
      summary: Delete the ACLs that match
      tags: [ v3 ]
      parameters:
        - name: resource_type
          in: query
          required: true
          schema:
            type: string
            enum:
              - ANY
              - TOPIC
              - GROUP
              - CLUSTER
              - TRANSACTIONAL_ID
              - DELEGATION_TOKEN
              - USER
        - { name: resource_name, in: query, schema: { type: string } }
        - name: pattern_type
          in: query
          required: true
          schema: { type: string, enum: [ ANY, MATCH, LITERAL, PREFIXED ] }
        - { name: principal, in: query, schema: { type: string } }
        - { name: host, in: query, schema: { type: string } }
        - { name: operation, in: query, required: true, schema: { type: string } }
        - name: permission
          in: query
          required: true
          schema: { type: string, enum: [ ANY, DENY, ALLOW ] }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/DeletedAcls' } } }
        default: { $ref: '#/components/responses/Error' }
  /v3/clusters/{cluster_id}/acls:batch:
    parameters: [ { $ref: '#/components/parameters/cluster_id' } ]
    post:
      summary: Create several ACLs
      tags: [ v3 ]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewAcls' } } }
      responses:
        '204': { description: Success }
        default: { $ref: '#/components/responses/Error' }
components:
  securitySchemes: { basic: { type: http, scheme: basic }, bearer: { type: http, scheme: bearer } }
  parameters:
    topic: { name: topic, in: path, required: true, schema: { type: string } }
    partition: { name: partition, in: path, required: true, schema: { type: integer } }
    group: { name: group, in: path, required: true, schema: { type: string } }
    instance: { name: instance, in: path, required: true, schema: { type: string } }
    cluster_id: { name: cluster_id, in: path, required: true, schema: { type: string } }
    broker_id: { name: broker_id, in: path, required: true, schema: { type: integer } }
    topic_name: { name: topic_name, in: path, required: true, schema: { type: string } }
    partition_id: { name: partition_id, in: path, required: true, schema: { type: string } }
    name: { name: name, in: path, required: true, schema: { type: string } }
    consumer_group_id: { name: consumer_group_id, in: path, required: true, schema: { type: string } }
    consumer_id: { name: consumer_id, in: path, required: true, schema: { type: string } }
  responses:
    Error:
      description: Failure
      content:
        application/vnd.kafka.v2+json: { schema: { $ref: '#/components/schemas/Error' } }
        application/json: { schema: { $ref: '#/components/schemas/Error' } }
  schemas:
    Error:
      type: object
      required: [ error_code, message ]
      properties: { error_code: { type: integer }, message: { type: string } }
    Empty: { type: object }
    Timestamp:
      type: [ integer, string ]
      description: Milliseconds since 1970, or ISO 8601 with a time zone.
    Header:
      type: object
      required: [ name ]
      properties:
        name: { type: string }
        value: { type: [ string, 'null' ], description: Base64. }
    BrokerIds:
      type: object
      properties: { brokers: { type: array, items: { type: integer } } }
    TopicV2:
      type: object
      properties:
        name: { type: string }
        configs: { type: object, additionalProperties: { type: [ string, 'null' ] } }
        partitions: { type: array, items: { $ref: '#/components/schemas/PartitionV2' } }
    PartitionV2:
      type: object
      properties:
        partition: { type: integer }
        leader: { type: integer }
        replicas:
          type: array
          items:
            type: object
            properties:
              broker: { type: integer }
              leader: { type: boolean }
              in_sync: { type: boolean }
    OffsetRange:
      type: object
      properties:
        beginning_offset: { type: integer, format: int64 }
        end_offset: { type: integer, format: int64 }
    ProduceRequest:
      type: object
      required: [ records ]
      properties:
        records:
          type: array
          items:
            type: object
            properties:
              key: { description: In the format of the media type. }
              value: {}
              partition: { type: integer }
              headers: { type: array, items: { $ref: '#/components/schemas/Header' } }
              timestamp: { $ref: '#/components/schemas/Timestamp' }
        key_schema: { type: string }
        key_schema_id: { type: integer }
        value_schema: { type: string }
        value_schema_id: { type: integer }
    ProduceResponse:
      type: object
      properties:
        offsets:
          type: array
          items:
            type: object
            properties:
              partition: { type: [ integer, 'null' ] }
              offset: { type: [ integer, 'null' ], format: int64 }
              error_code: { type: [ integer, 'null' ] }
              error: { type: [ string, 'null' ] }
        key_schema_id: { type: [ integer, 'null' ] }
        value_schema_id: { type: [ integer, 'null' ] }
    Record:
      type: object
      properties:
        topic: { type: string }
        key: {}
        value: {}
        partition: { type: integer }
        offset: { type: integer, format: int64 }
        timestamp: { type: integer, format: int64 }
        headers: { type: array, items: { $ref: '#/components/schemas/Header' } }
    Page:
      type: object
      properties:
        records: { type: array, items: { $ref: '#/components/schemas/Record' } }
        cursor: { type: string, description: Continues after these records. }
        unavailable_partitions: { type: array, items: { type: integer }, description: The partitions without a leader that this page leaves out. }
    InstanceConfig:
      type: object
      properties:
        name: { type: string }
        id: { type: string, description: The same as name. }
        format: { type: string, enum: [ binary, json, avro, jsonschema, protobuf ] }
        key.format:
          type: string
          enum: [ binary, json, avro, jsonschema, protobuf, string ]
        auto.offset.reset: { type: string, enum: [ earliest, latest, none ] }
        auto.commit.enable: { type: [ boolean, string ] }
        isolation.level: { type: string, enum: [ read_uncommitted, read_committed ], default: read_committed }
        fetch.min.bytes: { type: integer }
        consumer.request.timeout.ms: { type: integer }
        topic.metadata.refresh.interval.ms: { type: integer, minimum: 100, maximum: 3600000, default: 5000 }
    Instance:
      type: object
      properties: { instance_id: { type: string }, base_uri: { type: string } }
    Subscription:
      type: object
      properties:
        topics: { type: array, items: { type: string } }
        topic_pattern: { type: string, description: A Java regular expression. }
    Partitions:
      type: object
      required: [ partitions ]
      properties:
        partitions:
          type: array
          items:
            type: object
            required: [ topic, partition ]
            properties: { topic: { type: string }, partition: { type: integer } }
    Offset:
      type: object
      required: [ topic, partition, offset ]
      properties:
        topic: { type: string }
        partition: { type: integer }
        offset: { type: integer, format: int64 }
        metadata: { type: string }
    Offsets:
      type: object
      properties: { offsets: { type: array, items: { $ref: '#/components/schemas/Offset' } } }
    Positions:
      type: object
      properties:
        offsets: { type: array, items: { $ref: '#/components/schemas/Offset' } }
        timestamps:
          type: array
          items:
            type: object
            required: [ topic, partition, timestamp ]
            properties:
              topic: { type: string }
              partition: { type: integer }
              timestamp: { $ref: '#/components/schemas/Timestamp' }
    Link: { type: object, properties: { related: { type: string } } }
    Resource:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, resource_name: { type: string } }
        cluster_id: { type: string }
    Cluster:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            controller: { oneOf: [ { $ref: '#/components/schemas/Link' }, { type: 'null' } ] }
            acls: { $ref: '#/components/schemas/Link' }
            brokers: { $ref: '#/components/schemas/Link' }
            broker_configs: { $ref: '#/components/schemas/Link' }
            consumer_groups: { $ref: '#/components/schemas/Link' }
            topics: { $ref: '#/components/schemas/Link' }
            partition_reassignments: { $ref: '#/components/schemas/Link' }
    Broker:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            broker_id: { type: integer }
            host: { type: string }
            port: { type: integer }
            rack: { type: [ string, 'null' ] }
            configs: { $ref: '#/components/schemas/Link' }
            partition_replicas: { $ref: '#/components/schemas/Link' }
    Topic:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            topic_name: { type: string }
            is_internal: { type: boolean }
            replication_factor: { type: integer }
            partitions_count: { type: integer }
            partitions: { $ref: '#/components/schemas/Link' }
            configs: { $ref: '#/components/schemas/Link' }
            partition_reassignments: { $ref: '#/components/schemas/Link' }
            authorized_operations: { type: array, items: { type: string } }
    NewTopic:
      type: object
      required: [ topic_name ]
      properties:
        topic_name: { type: string }
        partitions_count: { type: integer }
        replication_factor: { type: integer }
        replicas_assignments:
          type: object
          additionalProperties: { type: array, items: { type: integer } }
        configs:
          type: array
          items:
            type: object
            required: [ name, value ]
            properties: { name: { type: string }, value: { type: string } }
        validate_only: { type: boolean }
    PartitionCount:
      type: object
      required: [ partitions_count ]
      properties: { partitions_count: { type: integer } }
    Partition:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            topic_name: { type: string }
            partition_id: { type: integer }
            leader: { oneOf: [ { $ref: '#/components/schemas/Link' }, { type: 'null' } ] }
            replicas: { $ref: '#/components/schemas/Link' }
            reassignment: { $ref: '#/components/schemas/Link' }
    Replica:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            topic_name: { type: string }
            partition_id: { type: integer }
            broker_id: { type: integer }
            is_leader: { type: boolean }
            is_in_sync: { type: boolean }
            broker: { $ref: '#/components/schemas/Link' }
    Reassignment:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            topic_name: { type: string }
            partition_id: { type: integer }
            adding_replicas: { type: array, items: { type: integer } }
            removing_replicas: { type: array, items: { type: integer } }
            replicas: { $ref: '#/components/schemas/Link' }
    Config:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            topic_name: { type: string }
            broker_id: { type: integer }
            config_type: { type: string }
            name: { type: string }
            value: { type: [ string, 'null' ] }
            is_default: { type: boolean }
            is_read_only: { type: boolean }
            is_sensitive: { type: boolean }
            source: { type: string }
            synonyms:
              type: array
              items:
                type: object
                properties:
                  name: { type: string }
                  value: { type: [ string, 'null' ] }
                  source: { type: string }
    ConfigValue: { type: object, properties: { value: { type: string } } }
    ConfigChanges:
      type: object
      required: [ data ]
      properties:
        data:
          type: array
          items:
            type: object
            required: [ name ]
            properties:
              name: { type: string }
              value: { type: string }
              operation: { type: string, enum: [ SET, DELETE ] }
        validate_only: { type: boolean }
    ConsumerGroup:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            consumer_group_id: { type: string }
            is_simple: { type: boolean }
            partition_assignor: { type: string }
            state: { type: string }
            type: { type: string }
            is_mixed_consumer_group: { type: boolean }
            coordinator: { $ref: '#/components/schemas/Link' }
            consumers: { $ref: '#/components/schemas/Link' }
            lag_summary: { $ref: '#/components/schemas/Link' }
    Consumer:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            consumer_group_id: { type: string }
            consumer_id: { type: string }
            instance_id: { type: [ string, 'null' ] }
            client_id: { type: string }
            assignments: { $ref: '#/components/schemas/Link' }
    Assignment:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            consumer_group_id: { type: string }
            consumer_id: { type: string }
            topic_name: { type: string }
            partition_id: { type: integer }
            partition: { $ref: '#/components/schemas/Link' }
            lag: { $ref: '#/components/schemas/Link' }
    Lag:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            consumer_group_id: { type: string }
            topic_name: { type: string }
            partition_id: { type: integer }
            consumer_id: { type: string }
            instance_id: { type: [ string, 'null' ] }
            client_id: { type: string }
            current_offset: { type: integer, format: int64 }
            log_end_offset: { type: integer, format: int64 }
            lag: { type: integer, format: int64 }
    LagSummary:
      allOf:
        - { $ref: '#/components/schemas/Resource' }
        - type: object
          properties:
            consumer_group_id: { type: string }
            max_lag: { type: integer, format: int64 }
            total_lag: { type: integer, format: int64 }
            max_lag_consumer_id: { type: string }
            max_lag_consumer: { $ref: '#/components/schemas/Link' }
            max_lag_client_id: { type: string }
            max_lag_instance_id: { type: [ string, 'null' ] }
            max_lag_topic_name: { type: string }
            max_lag_partition_id: { type: integer }
            max_lag_partition: { $ref: '#/components/schemas/Link' }
    NewAcl:
      type: object
      required:
        - resource_type
        - resource_name
        - pattern_type
        - principal
        - host
        - operation
        - permission
      properties:
        resource_type:
          type: string
          enum: [ TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN, USER ]
        resource_name: { type: string }
        pattern_type: { type: string, enum: [ LITERAL, PREFIXED ] }
        principal: { type: string }
        host: { type: string }
        operation: { type: string }
        permission: { type: string, enum: [ DENY, ALLOW ] }
    NewAcls:
      type: object
      required: [ data ]
      properties: { data: { type: array, items: { $ref: '#/components/schemas/NewAcl' } } }
    Acl:
      allOf: [ { $ref: '#/components/schemas/Resource' }, { $ref: '#/components/schemas/NewAcl' } ]
    DeletedAcls:
      type: object
      properties: { data: { type: array, items: { $ref: '#/components/schemas/Acl' } } }
    Data:
      type: object
      properties:
        type:
          type: string
          enum: [ BINARY, JSON, AVRO, JSONSCHEMA, PROTOBUF, STRING ]
          description: 'Default: the type of the schema.'
        data: {}
        subject: { type: string }
        subject_name_strategy: { type: string, enum: [ TOPIC_NAME, RECORD_NAME, TOPIC_RECORD_NAME ] }
        schema_id: { type: integer }
        schema_version: { type: integer }
        schema: { type: string }
    NewRecord:
      type: object
      properties:
        partition_id: { type: integer }
        headers: { type: array, items: { $ref: '#/components/schemas/Header' } }
        key: { $ref: '#/components/schemas/Data' }
        value: { $ref: '#/components/schemas/Data' }
        timestamp: { $ref: '#/components/schemas/Timestamp' }
    DataInfo:
      type: object
      properties:
        type: { type: string }
        subject: { type: string }
        schema_id: { type: integer }
        schema_version: { type: integer }
        size: { type: integer }
    RecordResult:
      type: object
      properties:
        id: { type: string, description: Only in a batch. }
        error_code: { type: integer }
        message: { type: string }
        cluster_id: { type: string }
        topic_name: { type: string }
        partition_id: { type: integer }
        offset: { type: integer, format: int64 }
        timestamp: { type: string }
        key: { $ref: '#/components/schemas/DataInfo' }
        value: { $ref: '#/components/schemas/DataInfo' }
    Batch:
      type: object
      required: [ entries ]
      properties:
        entries:
          type: array
          items:
            allOf:
              - { $ref: '#/components/schemas/NewRecord' }
              - { type: object, required: [ id ], properties: { id: { type: string } } }
    BatchResult:
      type: object
      properties:
        successes: { type: array, items: { $ref: '#/components/schemas/RecordResult' } }
        failures: { type: array, items: { $ref: '#/components/schemas/RecordResult' } }
    ClusterList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Cluster' } }
    BrokerList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Broker' } }
    ReplicaList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Replica' } }
    TopicList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Topic' } }
    PartitionList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Partition' } }
    ReassignmentList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Reassignment' } }
    ConfigList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Config' } }
    ConsumerGroupList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/ConsumerGroup' } }
    ConsumerList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Consumer' } }
    AssignmentList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Assignment' } }
    LagList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Lag' } }
    AclList:
      type: object
      properties:
        kind: { type: string }
        metadata:
          type: object
          properties: { self: { type: string }, next: { type: [ string, 'null' ] } }
        data: { type: array, items: { $ref: '#/components/schemas/Acl' } }
