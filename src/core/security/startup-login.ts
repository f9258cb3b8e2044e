import type { NodeConfig } from "../config/node-config.ts";
import { peerLogin, usesSasl } from "../config/security/login-settings.ts";
import type { SaslHost } from "../config/security/mechanisms/mechanism.ts";
import { findMechanism } from "../config/security/mechanisms/registry.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { Ports } from "../ports/index.ts";
import {
  deriveScramKeys,
  findScramMechanism,
  MIN_ITERATIONS,
  type ScramMechanism,
} from "../protocol/sasl/scram-mechanisms.ts";

type Credential = ReturnType<SaslHost["findCredential"]>;

const SALT_BYTES = 24;

/**
 * Lets controllers that log in to each other with SCRAM form a quorum. SCRAM users are in the metadata, which needs a
 * quorum first. So a controller accepts the login from its own config until it has loaded the metadata.
 */
export class StartupLogin implements MetadataPublisher {
  private readonly isComplete: (image: MetadataImage) => boolean;
  private readonly listener: string;
  private own: { mechanism: ScramMechanism; user: string | undefined; credential: Credential } | null = null;
  private hasEnded = false;

  constructor(
    { secrets, random }: Pick<Ports, "secrets" | "random">,
    config: NodeConfig,
    isComplete: (image: MetadataImage) => boolean,
  ) {
    this.isComplete = isComplete;
    this.listener = config.controllerListenerNames[0];
    if (!config.isController || !usesSasl(config.protocols.get(this.listener) ?? 0)) return;
    const sasl = findMechanism(config.text("sasl.mechanism.controller.protocol"));
    const mechanism = sasl && findScramMechanism(sasl.name);
    const options = sasl && peerLogin(config, this.listener, sasl)?.options;
    const password = options?.get("password");
    if (mechanism === null || password === undefined) return;
    const [{ hash }, salt, iterations] = [mechanism, new Uint8Array(SALT_BYTES), MIN_ITERATIONS];
    random.fill(salt);
    secrets.derive({ hash, password, salt, iterations }, (key) => {
      const credential = { salt, iterations, ...deriveScramKeys(secrets, hash, key) };
      this.own = { mechanism, user: options?.get("username"), credential };
    });
  }

  onMetadata(_delta: unknown, image: MetadataImage): void {
    this.hasEnded ||= this.isComplete(image);
  }

  /** Returns the credential of this node's own login; null if the metadata decides. */
  find(listener: string, mechanism: ScramMechanism, user: string): Credential {
    const { own } = this;
    if (this.hasEnded || own === null || listener !== this.listener) return null;
    return own.mechanism.id === mechanism.id && own.user === user ? own.credential : null;
  }
}
