import assert from "node:assert/strict";
import { createServer, type Server } from "node:net";
import { test } from "node:test";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { choosePorts, type PortPreferences } from "./port-plan.ts";

const anyPorts: PortPreferences = {
  brokers: 3,
  host: "127.0.0.1",
  port: 0,
  consolePort: 1,
  advertised: 1,
  any: true,
  strict: false,
};

function occupyPort(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}

/** Number of ports, starting at the first broker's, that a test may use. */
const PORT_RANGE = 12;

/**
 * Returns a port for the first broker such that all the cluster's ports are free. The next ports
 * are free too, and stay reserved so that no other test process takes them.
 */
async function firstPort(): Promise<number> {
  for (;;) {
    const { brokers: range } = (await choosePorts({ ...anyPorts, brokers: PORT_RANGE })).ports;
    const [port] = range;
    if (range.some((each, index) => each !== port + index)) continue;
    const { conflictingPort } = await choosePorts({ ...anyPorts, any: false, port, consolePort: null });
    if (conflictingPort === null) return port;
  }
}

test("ports chosen with `any` are distinct", async () => {
  const { ports } = await choosePorts(anyPorts);
  const all = [...ports.brokers, ...ports.controllers, ...ports.http, ...ports.advertised.flat(), ports.console];
  assert.equal(new Set(all).size, 13);
});

test("all ports are shifted by the same amount if one of the brokers' preferred ports is taken", async () => {
  const port = await firstPort();
  const preferences = { ...anyPorts, any: false, port, consolePort: port + 4 };
  const squatter = await occupyPort(port + 1);
  try {
    const { ports: shifted, conflictingPort } = await choosePorts(preferences);
    assert.equal(conflictingPort, port + 1);
    const shift = shifted.brokers[0] - port;
    assert.ok(shift > 0 && shift % 10 === 0);
    assert.deepEqual(shifted.brokers, [port + shift, port + shift + 1, port + shift + 2]);
    assert.equal(shifted.console, port + 4 + shift);
  } finally {
    squatter.close();
  }
});

test("the brokers keep their ports if only the console's port is taken", async () => {
  const port = await firstPort();
  const consolePort = port + 4;
  const preferences = { ...anyPorts, any: false, port, consolePort };
  const squatter = await occupyPort(consolePort);
  try {
    const chosen = await choosePorts(preferences);
    assert.deepEqual(chosen.ports.brokers, [port, port + 1, port + 2]);
    assert.equal(chosen.conflictingPort, null);
    assert.equal(chosen.consoleMovedFrom, consolePort);
    assert.ok(chosen.ports.console !== null && (chosen.ports.console - consolePort) % 10 === 0);
    for (const any of [true, false]) {
      const asked = choosePorts({ ...preferences, any, isConsolePortExplicit: true });
      await assert.rejects(asked, (error) => error instanceof Failure && error.exitCode === ExitCode.portTaken);
    }
  } finally {
    squatter.close();
  }
});

test("a console port set by the user is kept when the brokers' ports are shifted", async () => {
  const port = await firstPort();
  const squatter = await occupyPort(port);
  try {
    const preferences = { ...anyPorts, any: false, port, consolePort: port + 11, isConsolePortExplicit: true };
    const chosen = await choosePorts(preferences);
    assert.equal(chosen.ports.console, port + 11);
    assert.ok(!chosen.ports.brokers.includes(port + 11));
  } finally {
    squatter.close();
  }
});

test("with `strict`, an occupied port causes exit code 4 and a message that names the port", async () => {
  const { ports } = await choosePorts(anyPorts);
  const squatter = await occupyPort(ports.brokers[0]);
  try {
    await assert.rejects(
      choosePorts({ ...anyPorts, any: false, strict: true, port: ports.brokers[0] }),
      (error) =>
        error instanceof Failure &&
        error.exitCode === ExitCode.portTaken &&
        error.message.includes(String(ports.brokers[0])),
    );
  } finally {
    squatter.close();
  }
});
