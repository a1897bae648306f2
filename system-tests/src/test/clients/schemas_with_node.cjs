// Uses a schema registry with either of the two clients on npm. SchemaClientsIT judges it.
//
// Usage: node schemas_with_node.cjs SERVERS REGISTRY_URLS CA_FILE USER PASSWORD 1|2|read kafkajs|confluent
// A number writes a record with that version of each format's schema.

const { readFileSync } = require("node:fs");
const { Agent } = require("node:https");
const { Kafka, logLevel } = require("kafkajs");

const [servers, urls, caFile, username, password, action, library] =
  process.argv.slice(2);
const ca = readFileSync(caFile);
const kafka = new Kafka({
  brokers: servers.split(","),
  logLevel: logLevel.NOTHING,
  ssl: { ca },
  sasl: { mechanism: "scram-sha-512", username, password },
  retry: { retries: 10 },
});

function schemaOf(type, order) {
  const names = Object.keys(order);
  const field = (name) => ({
    name,
    type: "string",
    ...(name === "id" ? {} : { default: "" }),
  });
  return {
    AVRO: JSON.stringify({
      type: "record",
      name: "Order",
      namespace: "shop",
      fields: names.map(field),
    }),
    JSON: JSON.stringify({
      type: "object",
      properties: Object.fromEntries(
        names.map((name) => [name, { type: "string" }]),
      ),
      additionalProperties: false,
    }),
    PROTOBUF: `syntax = "proto3"; package shop; message Order { ${names.map((name, i) => `string ${name} = ${i + 1};`).join(" ")} }`,
  }[type];
}

/** It takes one URL. Its Protobuf records lack the message's index, so no other client reads them. */
function withKafkaJs() {
  const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");
  const registry = new SchemaRegistry({
    host: urls.split(",").at(-1),
    auth: { username, password },
    agent: new Agent({ ca }),
  });
  return {
    topics: {
      "shop-avro": "AVRO",
      "shop-json": "JSON",
      "shop-unindexed": "PROTOBUF",
    },
    async encode(topic, type, order) {
      const schema = schemaOf(type, order);
      const { id } = await registry.register(
        { type, schema },
        { subject: `${topic}-value` },
      );
      return registry.encode(id, order);
    },
    decode: (_topic, _type, value) => registry.decode(value),
  };
}

function withConfluent() {
  const confluent = require("@confluentinc/schemaregistry");
  const client = new confluent.SchemaRegistryClient({
    baseURLs: urls.split(","),
    basicAuthCredentials: {
      credentialsSource: "USER_INFO",
      userInfo: `${username}:${password}`,
    },
    createAxiosDefaults: { httpsAgent: new Agent({ ca }), proxy: false },
  });
  const serde = (type, role, config) =>
    new confluent[`${type === "AVRO" ? "Avro" : "Json"}${role}`](
      client,
      confluent.SerdeType.VALUE,
      config,
    );
  const readers = {
    AVRO: serde("AVRO", "Deserializer", {}),
    JSON: serde("JSON", "Deserializer", {}),
  };
  return {
    topics: { "shop-avro": "AVRO", "shop-json": "JSON" },
    async encode(topic, type, order) {
      const useSchemaId = await client.register(`${topic}-value`, {
        schemaType: type,
        schema: schemaOf(type, order),
      });
      return serde(type, "Serializer", { useSchemaId }).serialize(topic, order);
    },
    decode: (topic, type, value) => readers[type].deserialize(topic, value),
  };
}

async function write(registry, version) {
  const order = {
    id: `${library}-${version}`,
    ...(version === 2 ? { note: "new" } : {}),
  };
  const records = [];
  for (const [topic, type] of Object.entries(registry.topics)) {
    records.push({
      topic,
      messages: [{ value: await registry.encode(topic, type, order) }],
    });
  }
  const producer = kafka.producer();
  await producer.connect();
  for (const record of records) await producer.send(record);
  await producer.disconnect();
}

async function read(registry) {
  const admin = kafka.admin();
  await admin.connect();
  let left = 0;
  for (const topic of Object.keys(registry.topics))
    left += Number((await admin.fetchTopicOffsets(topic))[0].high);
  await admin.disconnect();
  const consumer = kafka.consumer({
    groupId: `shop-${library}`,
    maxWaitTimeInMs: 100,
  });
  await consumer.connect();
  await consumer.subscribe({
    topics: Object.keys(registry.topics),
    fromBeginning: true,
  });
  await new Promise((done, fail) =>
    consumer.run({
      async eachMessage({ topic, message }) {
        await registry
          .decode(topic, registry.topics[topic], message.value)
          .then(({ id }) => console.log(topic, id), fail);
        if (--left === 0) done();
      },
    }),
  );
  await consumer.disconnect();
}

const registry = library === "kafkajs" ? withKafkaJs() : withConfluent();
(action === "read" ? read(registry) : write(registry, Number(action))).catch(
  (error) => {
    console.error(error);
    process.exit(1);
  },
);
