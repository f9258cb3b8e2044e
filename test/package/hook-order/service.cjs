"use strict";
const { Kafka, logLevel } = require("kafkajs");

/** Starts a consumer. Returns a function that writes a last record, which needs the topic, and stops the consumer. */
module.exports = async function startService(servers, topic) {
  const kafka = new Kafka({ brokers: servers.split(","), logLevel: logLevel.NOTHING, connectionTimeout: 20_000 });
  const consumer = kafka.consumer({ groupId: `${topic}-billing`, maxWaitTimeInMs: 100 });
  const producer = kafka.producer({ allowAutoTopicCreation: false });
  await producer.connect();
  await consumer.subscribe({ topic });
  await consumer.run({ eachMessage: async () => undefined });
  return async () => {
    try {
      await producer.send({ topic, messages: [{ value: "stops" }] });
    } finally {
      await Promise.all([consumer.disconnect(), producer.disconnect()]);
    }
  };
};
