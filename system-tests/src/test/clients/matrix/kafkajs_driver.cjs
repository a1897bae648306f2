// The client matrix's application for KafkaJS. Application.java has the protocol.

const { createInterface } = require("node:readline");
const { Kafka } = require("kafkajs");
const { version } = require("kafkajs/package.json");

const [servers, ...topics] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: servers.split(","),
  // Its own logger writes to standard output.
  logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
});

async function produce() {
  const producer = kafka.producer();
  await producer.connect();
  for await (const line of createInterface({ input: process.stdin })) {
    const [partition, key] = line.split(" ");
    const messages = [{ partition: Number(partition), key, value: key }];
    producer.send({ topic: topics[0], messages }).then(
      () => console.log(`acked ${key}`),
      (error) => console.error(`${key} ${error}`),
    );
  }
  process.exit();
}

async function consume() {
  const consumer = kafka.consumer({ groupId: topics[0] });
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ topic, partition, message }) =>
      console.log(
        `read ${topic} ${partition} ${message.offset} ${message.key}`,
      ),
  });
}

console.log(`version ${version}`);
produce();
consume();
