import { HoldfastError } from "../error.js";
import { type ClusterOptions, checkStrings, type ResolvedOptions, resolveOptions } from "../options.js";
import { KafkaConfig } from "./kafka-config.js";

/** Like `resolveOptions`, with the defaults that the option `kafkaConfig` stands for. */
export function resolveWithKafkaConfig(options: ClusterOptions): ResolvedOptions {
  const config = new KafkaConfig(checkStrings("The option `kafkaConfig`", options.kafkaConfig, "INVALID_OPTION"));
  const secured = config.listeners().find(({ protocol }) => protocol !== "PLAINTEXT");
  if (secured !== undefined && !options.secure) {
    const text = `The broker's config has a listener with ${secured.protocol}, but its certificates and logins do not carry over. Start a cluster with the option \`secure\`, or use Holdfast's image.`;
    throw new HoldfastError("UNSUPPORTED", text);
  }
  const { brokers, properties } = resolveOptions(options);
  const first = config.id() ?? 1;
  const resolved = resolveOptions({
    ...(first === 1 ? {} : { brokerIds: Array.from({ length: brokers ?? 3 }, (_, index) => first + index) }),
    ...options,
    properties: { ...config.properties(), ...properties },
  });
  return { ...resolved, advertisedHost: "localhost" };
}
