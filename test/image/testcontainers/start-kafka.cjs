// Starts the image that the argument names with Testcontainers.
const { KafkaContainer } = require("@testcontainers/kafka");

new KafkaContainer(process.argv[2])
  .withExposedPorts(9092)
  .start()
  .then((kafka) => {
    process.stdout.write(`${kafka.getHost()}:${kafka.getMappedPort(9093)} serves clients\n`);
    process.stdin.resume().on("end", () => kafka.stop());
  });
