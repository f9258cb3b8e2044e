import assert from "node:assert/strict";
import kafkajs from "kafkajs";
import type { AclSpec, Holdfast, LoginOptions, LoginProblem } from "../../../../src/index.ts";
import type { StoredState } from "../model.ts";
import { GUEST, TOPIC } from "../world.ts";
import { onlyIf, type StepKinds } from "./step.ts";

const GUEST_ACL: AclSpec = { user: GUEST, operation: "describe", topic: TOPIC };
const PROBLEMS: Readonly<Record<LoginProblem | "wrong-signature", RegExp>> = {
  "wrong-password": /invalid_client/,
  "wrong-signature": /not valid given the current SASL state/,
  "untrusted-certificate": /certificate/,
  "expired-certificate": /certificate has expired/,
};

/** Returns the topics that a new client sees. */
export async function listTopics(cluster: Holdfast, options: LoginOptions = {}): Promise<string[]> {
  const login = cluster.clientSettings === undefined ? null : await cluster.login(options);
  const admin = new kafkajs.Kafka({
    ...{ brokers: (login ?? cluster).brokerList, ...login?.kafkajs },
    ...{ logLevel: kafkajs.logLevel.NOTHING, connectionTimeout: 30_000, retry: { retries: 0 } },
  }).admin();
  try {
    await admin.connect();
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
}

/** Asserts that the guest can log in, and sees the topic only if an ACL allows it. */
export async function checkGuest(cluster: Holdfast, { isGuestAllowed }: StoredState): Promise<void> {
  assert.deepEqual(await listTopics(cluster, { user: GUEST }), isGuestAllowed ? [TOPIC] : []);
}

/** Steps for the users and ACLs of a secured cluster. */
export const LOGIN_STEPS: StepKinds = {
  login: {
    weight: 3,
    variants: ({ isSecure, outage }) => onlyIf(isSecure && outage === null, ["", ...Object.keys(PROBLEMS)]),
    async run({ cluster, model }, word) {
      const problem = word as keyof typeof PROBLEMS | undefined;
      if (problem !== undefined) await assert.rejects(listTopics(cluster, { user: GUEST, problem }), PROBLEMS[problem]);
      await checkGuest(cluster, model.stored);
    },
  },
  issuer: {
    weight: 2,
    variants: ({ isSecure, outage }) => onlyIf(isSecure && outage === null, ["rotate", "slow"]),
    async run({ cluster, model }, word) {
      const headerOf = async () => (await cluster.token()).split(".")[0];
      const before = await headerOf();
      if (word === "rotate") await cluster.rotateIssuerKey();
      assert.equal((await headerOf()) !== before, word === "rotate");
      await using _ = word === "slow" ? await cluster.fault({ type: "slow-issuer", ms: 100 }) : null;
      await checkGuest(cluster, model.stored);
    },
  },
  acl: {
    weight: 2,
    variants: ({ isSecure, outage }) => onlyIf(isSecure && outage === null),
    async run({ cluster, model: { stored } }) {
      await (stored.isGuestAllowed ? cluster.deleteAcl(GUEST_ACL) : cluster.createAcl(GUEST_ACL));
      stored.isGuestAllowed = !stored.isGuestAllowed;
      await checkGuest(cluster, stored);
      // Another user, who may be new or have another password, gains nothing.
      await cluster.createUser("visitor", `password-${stored.isGuestAllowed}`);
      assert.deepEqual(await listTopics(cluster, { user: "visitor" }), []);
    },
  },
};
