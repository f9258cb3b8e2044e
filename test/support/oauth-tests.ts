import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import {
  type ClientSettings,
  type ClusterSecurity,
  clientSettings,
} from "../../src/cluster/security/cluster-security.ts";
import {
  javaOAuth,
  kafkajsProvider,
  librdkafkaOAuth,
  TOKEN_PROBLEMS,
  type TokenProblem,
} from "../../src/cluster/security/oauth-clients.ts";
import type { TokenIssuer, TokenSpec } from "../../src/cluster/security/token-issuer.ts";
import { makeTopic, startCluster } from "./cluster.ts";
import { type ForeignIssuer, startOidcProvider } from "./oidc-provider.ts";
import { sample, unlessAllVariants } from "./variants.ts";

export interface OAuthLogin extends ClientSettings {
  readonly bootstrapServers: string;
}

export interface OAuthClient {
  readonly name: string;
  /** Matches the client's error for a rejected token. */
  readonly rejection: RegExp;
  /** The errors for tokens that the client rejects itself. */
  readonly ownRejections?: Partial<Record<TokenProblem, RegExp>>;
  /** Writes `count` records to partition 0, one every `pauseMs`, with one producer. Rejects if any of them fails. */
  produce(login: OAuthLogin, topic: string, count: number, pauseMs: number): Promise<void>;
}

/** With shorter lifetimes, librdkafka can reauthenticate twice within a second, which brokers reject. */
const LIFETIME_S = 20;

/**
 * Tests the clients' logins on a broker with two listeners: one for Holdfast's issuer and, with all
 * variants, one for oidc-provider. `prepare` gets the token endpoints.
 */
export function testOAuthClients(
  clients: readonly OAuthClient[],
  prepare: (tokenUrls: readonly string[]) => Promise<void> = async () => undefined,
): void {
  let cluster: LocalCluster;
  let foreign: ForeignIssuer | null = null;

  before(async () => {
    if (unlessAllVariants === false) foreign = await startOidcProvider();
    const prefix = "listener.name.advertised1.oauthbearer.sasl.oauthbearer";
    const properties = foreign && {
      [`${prefix}.jwks.endpoint.url`]: foreign.settings.jwksUrl,
      [`${prefix}.expected.issuer`]: foreign.settings.issuer,
      [`${prefix}.expected.audience`]: foreign.settings.audience,
    };
    const advertise = [{ bind: "127.0.0.1", host: "127.0.0.1" }];
    cluster = await startCluster({ brokers: 1, secure: "oauth", advertise, properties: properties ?? {} });
    await prepare([ownLogin().oauth?.tokenUrl ?? "", ...(foreign === null ? [] : [foreign.settings.tokenUrl])]);
  });
  after(async () => {
    await cluster.stop();
    await foreign?.close();
  });

  function ownLogin(spec: Omit<TokenSpec, "user"> = {}): OAuthLogin {
    const password = (cluster.plan.issuer as TokenIssuer).addClient({ user: "admin", ...spec });
    const settings = clientSettings({ ...(cluster.plan.security as ClusterSecurity), password });
    return { ...settings, bootstrapServers: cluster.bootstrapServers };
  }

  function foreignLogin({ settings: oauth }: ForeignIssuer): OAuthLogin {
    const { java, librdkafka, kafkajs } = ownLogin();
    return {
      bootstrapServers: `127.0.0.1:${cluster.plan.brokers[0].advertisedPorts[0]}`,
      java: { ...java, ...javaOAuth(oauth) },
      librdkafka: { ...librdkafka, ...librdkafkaOAuth(oauth) },
      kafkajs: {
        ...kafkajs,
        sasl: { ...kafkajs.sasl, mechanism: "oauthbearer", oauthBearerProvider: kafkajsProvider(oauth) },
      },
      oauth,
    };
  }

  for (const { name, rejection, ownRejections = {}, produce } of clients) {
    test(`${name}: a client logs in with a token of Holdfast's issuer`, async () => {
      await produce(ownLogin(), await makeTopic(cluster, `${name}:1:1`), 1, 0);
    });

    test(`${name}: a client logs in with a token of oidc-provider`, { skip: unlessAllVariants }, async () => {
      await produce(foreignLogin(foreign as ForeignIssuer), name, 1, 0);
    });

    test(`${name}: a client keeps producing after its first token has expired`, {
      skip: unlessAllVariants,
    }, async () => {
      await produce(ownLogin({ lifetimeSeconds: LIFETIME_S }), name, 4 * (LIFETIME_S + 2), 250);
    });

    // A problem that only the broker can notice comes first.
    for (const problem of sample([...new Set(["future-token", ...TOKEN_PROBLEMS] as const)])) {
      test(`${name}: a token with the problem ${problem} is rejected`, async () => {
        await assert.rejects(produce(ownLogin({ problem }), name, 1, 0), ownRejections[problem] ?? rejection);
      });
    }
  }
}
