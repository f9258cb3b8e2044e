import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import type { Api, RequestOf, ResponseOf } from "../../src/core/protocol/apis.ts";

const MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required";

/** Java's settings for a secured cluster, with its address. */
export interface SecuredAddress {
  readonly bootstrapServers: string;
  readonly java: Readonly<Record<string, string>>;
}

export interface Token {
  readonly tokenId: string;
  readonly hmac: Uint8Array;
}

export function asUser(address: SecuredAddress, user: string, password: string): SecuredAddress {
  const jaas = `${MODULE} username="${user}" password="${password}";`;
  return { ...address, java: { ...address.java, "sasl.jaas.config": jaas } };
}

export function withToken(
  address: SecuredAddress,
  { tokenId, hmac }: Token,
  mechanism = "SCRAM-SHA-512",
): SecuredAddress {
  const jaas = `${MODULE} username="${tokenId}" password="${Buffer.from(hmac).toString("base64")}" tokenauth="true";`;
  return { ...address, java: { ...address.java, "sasl.mechanism": mechanism, "sasl.jaas.config": jaas } };
}

/** Logs in and sends one request. Rejects if the login fails. */
export async function callAs<A extends Api>(
  { bootstrapServers, java }: SecuredAddress,
  api: A,
  request: RequestOf<A>,
): Promise<ResponseOf<A>> {
  const runtime = securedRuntime(new Map(Object.entries(java)), "the test");
  const admin = await Admin.connect(bootstrapServers, undefined, undefined, runtime);
  try {
    return await (await admin.any()).call(api, request);
  } finally {
    admin.close();
  }
}
