import assert from "node:assert/strict";
import { test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime, ClientTimeouts } from "../../src/admin/client/client-runtime.ts";
import { describeConfigs } from "../../src/admin/configs.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// The client of a command, on simulated brokers. All times are virtual.

interface Scene {
  readonly cluster: SimulatedConsole["cluster"];
  /** Connects like a command, or with `isPatient` false like the console. */
  connect(isPatient?: boolean): Promise<Admin>;
  /** Pauses brokers, and resumes them after `ms`. */
  pause(ids: readonly number[], ms: number): void;
}

interface Result {
  readonly error: string | null;
  readonly seconds: number;
  /** The second of each notice that the client is waiting. */
  readonly notices: readonly number[];
}

async function play(story: (scene: Scene) => Promise<unknown>, timeouts: ClientTimeouts = {}): Promise<Result> {
  const simulated = await SimulatedConsole.start();
  const { cluster } = simulated;
  return simulated.admin(async ({ runtime, knownBrokers }) => {
    const addresses = [...knownBrokers.values()].map(({ host, port }) => `${host}:${port}`).join();
    const startMs = runtime.wallMs();
    const seconds = (): number => Math.round((runtime.wallMs() - startMs) / 1000);
    const notices: number[] = [];
    const patient: ClientRuntime = { ...runtime, timeouts, onWait: () => notices.push(seconds()) };
    const error = await story({
      cluster,
      connect: (isPatient = true) => Admin.connect(addresses, undefined, undefined, isPatient ? patient : runtime),
      pause: (ids, ms) => {
        for (const id of ids) runtime.later(ms, cluster.broker(id).pause());
      },
    }).then(
      () => null,
      (thrown: unknown) => (thrown instanceof Failure ? thrown.message : Promise.reject(thrown)),
    );
    return { error, seconds: seconds(), notices };
  });
}

const ALL = [1, 2, 3];
const FOR_EVER_MS = 1_000_000;
const configsOf = (admin: Admin, id: number): Promise<unknown> =>
  describeConfigs(admin, { type: "broker", name: String(id) });
const connectDuringStall =
  (ms: number, isPatient = true) =>
  ({ pause, connect }: Scene): Promise<Admin> => {
    pause(ALL, ms);
    return connect(isPatient);
  };

test("a command outlasts a stall of the whole cluster, and says so after two seconds", async () => {
  assert.deepEqual(await play(connectDuringStall(45_000)), { error: null, seconds: 45, notices: [2] });
});

test("a command outlasts a stall that begins after it has connected", async () => {
  const result = await play(async ({ pause, connect }) => {
    const admin = await connect();
    pause(ALL, 45_000);
    await configsOf(admin, 1);
  });
  assert.deepEqual(result, { error: null, seconds: 45, notices: [2] });
});

test("a command works over a network on which a response takes three seconds", async () => {
  const { error } = await play(async ({ cluster, connect }) => {
    cluster.setDelays(1_500_000, 0);
    await configsOf(await connect(), 1);
  });
  assert.equal(error, null);
});

test("a command gives up after a minute, or after the time in the client's file", async () => {
  for (const [timeouts, limit] of [
    [{}, 60],
    [{ totalMs: 1000 }, 1],
    [{ totalMs: 7000 }, 7],
    [{ requestMs: 90_000 }, 90],
  ] as const) {
    const { error, seconds } = await play(connectDuringStall(FOR_EVER_MS), timeouts);
    assert.match(error ?? "", /^No broker is responding/);
    assert.equal(seconds, limit);
  }
});

test("a refused connection fails at once", async () => {
  const { error, seconds, notices } = await play(({ cluster, connect }) => {
    for (const id of ALL) cluster.broker(id).kill();
    return connect();
  });
  assert.match(error ?? "", /^No broker is responding/);
  assert.deepEqual([seconds, notices], [0, []]);
});

test("a paused broker or a lost majority delays a command no more than the console", async () => {
  for (const paused of [[1], [2], [3], [1, 2]]) {
    const [command, console] = await Promise.all(
      [true, false].map((isPatient) =>
        play(async ({ pause, connect }) => {
          pause(paused, FOR_EVER_MS);
          const admin = await connect(isPatient);
          await clusterStatus(admin);
          await configsOf(admin, paused[0]);
        }),
      ),
    );
    assert.deepEqual([command.seconds, command.notices], [console.seconds, []], `paused: ${paused}`);
  }
});

test("the console does not wait for a stalled cluster", async () => {
  const { error, seconds } = await play(connectDuringStall(45_000, false));
  assert.deepEqual([error !== null, seconds], [true, 2]);
});
