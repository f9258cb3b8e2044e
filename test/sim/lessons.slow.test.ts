import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import type { StoryBase } from "../../src/console/event.ts";
import { Account } from "../../src/learn/lessons/account.ts";
import type { ProgramStep, StepResult } from "../../src/learn/lessons/checks.ts";
import { CODE_STEPS } from "../../src/learn/lessons/code-steps.ts";
import { PROOF_STEPS, proofLines, SIMULATED_PROOF_STEPS } from "../../src/learn/lessons/proof-steps.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Gives each checked step of the lessons a right solution and plausible wrong ones, on a simulated cluster.
// test/e2e/lesson-reads.slow.test.ts has the consumers whose outcome depends on a real client.

let simulated: SimulatedConsole;
let attempts = 0;

before(async () => {
  simulated = await SimulatedConsole.start();
});

/** What a learner does to a topic of its own. */
class Attempt {
  readonly topic = `topic-${++attempts}`;
  account = new Account(this.topic, null);
  private sent = 0;

  /** Begins the step. Returns a function that ends it. */
  async begin(): Promise<() => void> {
    const { topic } = this;
    const base = await simulated.route<StoryBase>(`/api/story?topic=${topic}`);
    this.account = new Account(topic, base);
    return simulated.feed.watch(base.seq, { topic, partition: 0, onEvent: (event) => this.account.apply(event) });
  }

  create(partitions = 1, replicas = 3): Promise<unknown> {
    return simulated.route("/api/topics", { name: this.topic, partitions, replicas, configs: {} });
  }

  async send(count: number, acks = -1): Promise<void> {
    for (let n = 0; n < count; n++) {
      const run = String(++this.sent);
      await simulated.route("/api/run", { topic: this.topic, partition: 0, run, value: run, key: null, acks });
    }
  }

  async fault(verb: string, role: "leader" | "follower"): Promise<void> {
    const broker = [1, 2, 3].find((id) => (id === this.account.leader) === (role === "leader"));
    await simulated.route("/api/fault", { verb, broker });
    await simulated.pass(3000);
  }

  /** Sends `count` messages before the fault, and as many after it. */
  async sendAround(count: number, verb: string, role: "leader" | "follower", acks = -1): Promise<void> {
    await this.send(count, acks);
    await this.fault(verb, role);
    await this.send(count, acks);
  }

  /** Runs the consumer of `holdfast consume --group`, which stops after `limit` messages. */
  async consume({ fromBeginning = true, commits = true, limit = Number.POSITIVE_INFINITY, group = "me" } = {}) {
    const ports = await recordPorts();
    const options = { fromBeginning, commits, follow: false, assignors: ["range"] as const };
    let count = 0;
    await simulated.admin((admin) =>
      new GroupReader(admin, `${group}-${this.topic}`, this.topic, ports, options).read(() => ++count < limit),
    );
  }
}

type Solution = (attempt: Attempt) => Promise<unknown>;

interface Solutions {
  /** What earlier steps have done. Default: they have created the topic. */
  readonly given?: Solution;
  readonly right: readonly [solve: Solution, says: RegExp];
  readonly wrong: Readonly<Record<string, readonly [solve: Solution, hint: RegExp]>>;
}

const inOrder =
  (...parts: readonly Solution[]): Solution =>
  async (attempt) => {
    for (const part of parts) await part(attempt);
  };

const READING: Solutions = {
  given: inOrder(
    (it) => it.create(),
    (it) => it.send(6),
  ),
  right: [
    inOrder(
      (it) => it.consume({ limit: 2 }),
      (it) => it.consume(),
    ),
    /^(All 6 messages are there|6 of 6 messages were read)/,
  ],
  wrong: {
    "a consumer that begins at the end": [
      (it) => it.consume({ fromBeginning: false }),
      /^0 of 6 .* from the beginning\?/,
    ],
    "a consumer that never commits": [(it) => it.consume({ commits: false }), /^0 of 6 .* crashed/],
    "a consumer that stops early": [(it) => it.consume({ limit: 4 }), /^4 of 6 .* stopped early/],
    "a consumer that never commits, and then one that begins at the end": [
      inOrder(
        (it) => it.consume({ commits: false }),
        (it) => it.consume({ fromBeginning: false }),
      ),
      /^0 of 6 /,
    ],
    "a group that has committed the end before it reads from the beginning": [
      inOrder(
        (it) => it.consume({ fromBeginning: false }),
        (it) => it.consume(),
      ),
      /^0 of 6 .* use a new group/,
    ],
    "a consumer that gets only a later message": [
      inOrder(
        (it) => it.consume({ fromBeginning: false }),
        (it) => it.send(1),
        (it) => it.consume(),
      ),
      /^1 of 7 .* from the beginning\?/,
    ],
  },
};

/** The solutions of each checked step, by its heading. */
const SOLUTIONS: Readonly<Record<string, Solutions>> = {
  "Run this code.": {
    right: [(it) => it.send(1), /acknowledged it\. Its offset.* is 0/],
    wrong: {
      "acks 0": [(it) => it.send(1, 0), /needs acks: -1/],
      "acks 1": [(it) => it.send(1, 1), /needs acks: -1/],
    },
  },
  "Change acks from -1 to 0.": {
    right: [(it) => it.send(1, 0), /stored anyway/],
    wrong: {
      "unchanged code": [(it) => it.send(1), /Set acks to 0/],
      "acks 1": [(it) => it.send(1, 1), /Set acks to 0/],
    },
  },
  "Send 20 messages, and kill the leader meanwhile.": {
    right: [(it) => it.sendAround(10, "kill", "leader"), /^20 messages, all acknowledged/],
    wrong: {
      "the previous step's acks": [(it) => it.sendAround(10, "kill", "leader", 0), /uses acks: 0\. Change it back/],
      "too few messages": [(it) => it.sendAround(5, "kill", "leader"), /^10 of 20 /],
      "acks -1 for only the last message": [
        inOrder(
          (it) => it.sendAround(10, "kill", "leader", 1),
          (it) => it.send(1),
        ),
        /^1 of 20 .* with acks: -1/,
      ],
      "a killed follower": [(it) => it.sendAround(10, "kill", "follower"), /was a follower/],
      "a kill after the loop": [
        inOrder(
          (it) => it.send(20),
          (it) => it.fault("kill", "leader"),
        ),
        /not killed in between/,
      ],
    },
  },
  "Read your messages.": READING,
  "Create a topic with three replicas.": {
    given: async () => undefined,
    right: [(it) => it.create(), /^It exists, with 3 replicas/],
    wrong: {
      "one replica": [(it) => it.create(1, 1), /fewer than three replicas/],
      "swapped numbers": [(it) => it.create(3, 1), /has 3 partitions/],
    },
  },
  "Write one line after another.": {
    right: [(it) => it.send(5), /^5 lines are acknowledged/],
    wrong: {
      "acks=1": [(it) => it.send(5, 1), /uses acks=1\. Use acks=all/],
      "acks=0": [(it) => it.send(5, 0), /uses acks=0.* Use acks=all/],
      "a single line": [(it) => it.send(1), /^1 of 5 /],
    },
  },
  "Kill the leader while your program writes.": {
    right: [(it) => it.sendAround(1, "kill", "leader"), /was killed, broker \d took over/],
    wrong: {
      "a killed follower": [(it) => it.sendAround(1, "kill", "follower"), /was a follower/],
      "a paused leader": [(it) => it.sendAround(1, "pause", "leader"), /was only paused/],
      "a leader that is stopped cleanly": [(it) => it.sendAround(1, "stop", "leader"), /was only stopped/],
      "a leader that is only cut off": [(it) => it.sendAround(1, "partition", "leader"), /no broker was killed/],
      "a program that has ended": [
        inOrder(
          (it) => it.send(1),
          (it) => it.fault("kill", "leader"),
        ),
        /Is your program still writing/,
      ],
    },
  },
  "Count the messages.": READING,
};

async function judge(step: ProgramStep, solve: Solution): Promise<StepResult & { account: Account }> {
  const attempt = new Attempt();
  await (SOLUTIONS[step.heading ?? ""].given ?? ((it) => it.create()))(attempt);
  const end = await attempt.begin();
  assert.deepEqual(step.check(attempt.account), { isDone: false, says: "" });
  await solve(attempt);
  await simulated.pass(100);
  end();
  if (attempt.account.failures.length + attempt.account.elections.length > 0) {
    await simulated.route("/api/fault", { verb: "heal", broker: null });
    await simulated.pass(5000);
  }
  return { ...step.check(attempt.account), account: attempt.account };
}

for (const step of [...CODE_STEPS, ...SIMULATED_PROOF_STEPS]) {
  const { right, wrong = {} } = SOLUTIONS[step.heading ?? ""] ?? {};
  test(`“${step.heading}” accepts its solution`, async () => {
    const { isDone, says } = await judge(step, right[0]);
    assert.match(says, right[1]);
    assert.ok(isDone);
  });
  for (const [name, [solve, hint]] of Object.entries<Solutions["right"]>(wrong))
    test(`“${step.heading}” rejects ${name}, with a hint`, async () => {
      const { isDone, says } = await judge(step, solve);
      assert.match(says, hint);
      assert.ok(!isDone);
    });
}

test("every checked step of every lesson has at least two wrong solutions here", async () => {
  const folder = new URL("../../src/learn/lessons/", import.meta.url);
  const files = readdirSync(folder).filter((name) => !name.includes(".test."));
  const modules: object[] = await Promise.all(files.map((name) => import(new URL(name, folder).href)));
  const exported = modules.flatMap((each) => Object.entries(each));
  const steps: ProgramStep[] = exported.flatMap(([, value]) => value).filter((each) => each?.check !== undefined);
  const played = [...CODE_STEPS, ...SIMULATED_PROOF_STEPS].map(({ heading }) => heading);
  assert.deepEqual(new Set(steps.map(({ heading }) => heading)), new Set(played));
  for (const { heading = "" } of steps) assert.ok(Object.keys(SOLUTIONS[heading]?.wrong ?? {}).length >= 2, heading);
  // `checkAllRead` belongs to steps above, and src/learn/lessons/see.test.ts has the wrong moments of `checkFirstCopy`.
  const checks = exported.map(([name]) => name).filter((name) => /^check[A-Z]/.test(name));
  assert.deepEqual(checks.sort(), ["checkAllRead", "checkFirstCopy"]);
});

test("on real brokers, the page's own messages are no proof", async () => {
  assert.match((await judge(PROOF_STEPS[1], (it) => it.send(5))).says, /Use your own program/);
});

test("the proof's receipt has what was acknowledged and read", async () => {
  const solve = inOrder(
    (it) => it.sendAround(4, "kill", "leader"),
    (it) => it.consume({ limit: 7 }),
  );
  const { account } = await judge(SIMULATED_PROOF_STEPS[2], solve);
  const lines = Object.fromEntries(proofLines(account, true).map(({ name, value }) => [name, value]));
  assert.deepEqual([lines["in the log"], lines.acknowledged, lines.read], ["8", "8", "7"]);
  assert.match(lines["without a leader for"], /^\d+ ms, simulated time$/);
});
