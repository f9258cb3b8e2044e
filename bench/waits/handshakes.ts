import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { connect, createSecureContext } from "node:tls";
import { cpuSeconds } from "../instruments.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

const CLIENTS = 10;
/** ApiVersions, version 0. */
const REQUEST = Buffer.from("0000000a0012000000000001ffff", "hex");
const BARE_SERVER = `
  const options = { key: fs.readFileSync("key.pem"), cert: fs.readFileSync("certificate.pem") };
  const server = tls.createServer(options, (socket) => socket.pipe(socket));
  server.listen(0, "127.0.0.1", () => console.log(server.address().port));`;

/** Opens `count` TLS connections with one request each, to a broker and to a server that only echoes. */
export function compareHandshakes(count: number): Promise<Comparisons> {
  return Workbench.run(["--secure"], async (bench) => {
    await bench.cost(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bare \
      -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem`);
    using bare = spawn(process.execPath, ["-e", BARE_SERVER], { cwd: bench.folder });
    const [barePort] = await once(createInterface(bare.stdout), "line");
    const { bootstrapServers, security } = bench.cluster;
    const [port, authority] = [bootstrapServers.split(":")[1], security?.librdkafka["ssl.ca.location"] ?? ""];
    const ours = await bench.brokerCost(() => shakeHands(Number(port), authority, count));
    const before = cpuSeconds({ brokers: [bare] });
    await shakeHands(Number(barePort), join(bench.folder, "certificate.pem"), count);
    return { "a TLS handshake": { ours, peer: cpuSeconds({ brokers: [bare] }) - before } };
  });
}

async function shakeHands(port: number, authority: string, count: number): Promise<void> {
  const secureContext = createSecureContext({ ca: await readFile(authority) });
  const client = async (): Promise<void> => {
    for (let done = 0; done < count / CLIENTS; done++) {
      const socket = connect({ host: "127.0.0.1", port, secureContext });
      socket.write(REQUEST);
      await once(socket, "data");
      await once(socket.end(), "close");
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}
