// Drives a broker with KafkaJS and prints what it sees. OtherClientsIT judges it.
//
// Usage: node with_kafkajs.cjs SERVERS TOPIC produce|consume [MECHANISM USER SECRET]
// Each line of standard input, with its line end, is one record.

const { text } = require("node:stream/consumers");
const { Kafka, logLevel } = require("kafkajs");

const [servers, topic, action, mechanism, username, password] =
  process.argv.slice(2);
const oauthBearerProvider = async () => ({ value: password });
const kafka = new Kafka({
  brokers: servers.split(","),
  logLevel: logLevel.ERROR,
  sasl: mechanism && { mechanism, username, password, oauthBearerProvider },
});

/** Creates the topic, writes standard input to it and lists all topics. */
async function produce() {
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  const lines = (await text(process.stdin)).split(/(?<=\n)/);
  await producer.send({ topic, messages: lines.map((value) => ({ value })) });
  await producer.disconnect();
  console.log((await admin.listTopics()).join("\n"));
  await admin.disconnect();
}

/** Prints the topic as a member of the group of the same name, and commits. */
async function consume() {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const caughtUp = new Promise((resolve) => {
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
      if (payload.offsetLag === "0") resolve();
    });
  });
  await consumer.run({
    eachMessage: async ({ message }) => process.stdout.write(message.value),
  });
  await caughtUp;
  await consumer.disconnect();
}

({ produce, consume })[action]();
