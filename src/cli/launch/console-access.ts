// The options of `holdfast console` that say how people reach it.

import { Option } from "commander";
import type { ConsoleAccess } from "../../console/server/serve.ts";
import type { IssuerOptions } from "../../console/server/team/single-sign-on.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { httpUrl, nonEmpty, wholeNumber } from "../options.ts";

const SECRET_VARIABLE = "HOLDFAST_OIDC_CLIENT_SECRET";
const SESSION_MINUTES = 720;
const MAX_SESSIONS = 100;

export interface AccessOptions {
  readonly host: string;
  readonly publicUrl?: URL;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly signIn?: "password" | "sso" | "both";
  readonly oidcIssuer?: URL;
  readonly oidcClientId?: string;
  readonly oidcParam: readonly (readonly [name: string, value: string])[];
  readonly forwardLogin?: boolean;
  readonly sessionMinutes?: number;
  readonly maxSessions?: number;
}

export function accessOptions(): Option[] {
  const text = (flags: string, help: string): Option =>
    new Option(flags, help).argParser(nonEmpty(flags.split(" ")[0]));
  const number = (flags: string, help: string): Option =>
    new Option(flags, help).argParser(wholeNumber(flags.split(" ")[0], 1, 100_000));
  return [
    new Option("--sign-in <method>", "make each person sign in with their own login to the brokers").choices([
      "password",
      "sso",
      "both",
    ]),
    new Option("--oidc-issuer <url>", "the OpenID Connect issuer for single sign-on").argParser(parseIssuer),
    text("--oidc-client-id <id>", `the console's client at the issuer; its secret is in ${SECRET_VARIABLE}`),
    new Option("--oidc-param <name=value>", "a parameter for the issuer, such as scope or audience; repeatable")
      .argParser(addParameter)
      .default([], "none"),
    new Option("--forward-login", "send each person's password or token to the --schema-registry"),
    number(
      "--session-minutes <count>",
      `the time after which a person must sign in again (default: ${SESSION_MINUTES})`,
    ),
    number("--max-sessions <count>", `the limit on sessions per cluster (default: ${MAX_SESSIONS})`),
    new Option("--public-url <url>", "the address that browsers use, such as that of a proxy").argParser(
      parsePublicUrl,
    ),
    text("--tls-cert <file>", "serve HTTPS with this PEM certificate"),
    text("--tls-key <file>", "the certificate's PEM key"),
  ];
}

/** Throws a usage `Failure` if the options contradict each other, or would expose a secret. */
export function consoleAccess(options: AccessOptions, { print }: { print(text: string): void }): ConsoleAccess {
  const { host, publicUrl, tlsCert: cert, tlsKey: key, signIn, sessionMinutes, maxSessions } = options;
  if ((cert === undefined) !== (key === undefined)) throw usage("--tls-cert and --tls-key need each other.");
  const tls = cert && key ? { cert, key } : undefined;
  const issuer = issuerOf(options);
  if (!(publicUrl ? isProtected(publicUrl) : tls || isLoopback(host)))
    throw new Failure(
      `With ${publicUrl ? `--public-url ${publicUrl.origin}` : `--host ${host}`}, ${signIn ? "passwords and sessions" : "the console's token"} would cross the network without encryption.`,
      "Use --tls-cert and --tls-key, or a TLS proxy and --public-url https://HOST. If only a tunnel or a container's published port leads here, name its end: --public-url http://localhost:PORT.",
      ExitCode.usage,
    );
  if (signIn === undefined) {
    if (sessionMinutes || maxSessions || options.forwardLogin)
      throw usage("--session-minutes, --max-sessions and --forward-login need --sign-in.");
    return { publicUrl, tls };
  }
  const limits = { sessionMs: (sessionMinutes ?? SESSION_MINUTES) * 60_000, maxSessions: maxSessions ?? MAX_SESSIONS };
  return {
    publicUrl,
    tls,
    signIn: { ...limits, takesPasswords: signIn !== "sso", issuer, log: (entry) => print(JSON.stringify(entry)) },
  };
}

function issuerOf(options: AccessOptions): IssuerOptions | undefined {
  const { signIn, oidcIssuer: url, oidcClientId: clientId, oidcParam: parameters } = options;
  if (signIn !== "sso" && signIn !== "both") {
    if (url || clientId || parameters.length > 0)
      throw usage("The --oidc options need --sign-in sso or --sign-in both.");
    return undefined;
  }
  if (!url || !clientId) throw usage(`--sign-in ${signIn} needs --oidc-issuer and --oidc-client-id.`);
  if (!options.publicUrl && !isLoopback(options.host))
    throw usage(
      `With --host ${options.host}, single sign-on needs --public-url, to which the issuer sends people back.`,
    );
  return {
    url,
    clientId,
    parameters: Object.fromEntries(parameters),
    clientSecret: process.env[SECRET_VARIABLE]?.trim(),
  };
}

function isProtected({ protocol, hostname }: URL): boolean {
  return protocol === "https:" || isLoopback(hostname.replace(/^\[|]$/g, ""));
}

function parseIssuer(text: string): URL {
  const url = httpUrl(text);
  if (url !== null && isProtected(url) && url.href === url.origin + url.pathname) return url;
  throw usage(`Invalid --oidc-issuer: ${text}. Use https://HOST[/PATH]; http is allowed only on loopback.`);
}

function parsePublicUrl(text: string): URL {
  const url = httpUrl(text);
  if (url !== null && url.href === `${url.origin}/`) return url;
  throw usage(`Invalid --public-url: ${text}. Use an address like https://kafka.example.com, without a path.`);
}

function addParameter(text: string, previous: AccessOptions["oidcParam"]): AccessOptions["oidcParam"] {
  const [, name, value] = /^(\w+)=(.+)$/.exec(text) ?? [];
  if (name === undefined) throw usage(`Invalid --oidc-param: ${text}. Use NAME=VALUE.`);
  if (name === "scope" && !value.split(" ").includes("openid"))
    throw usage(`Invalid --oidc-param: ${text}. Use a scope that includes openid.`);
  return [...previous, [name, value]];
}

function usage(message: string): Failure {
  return new Failure(message, "", ExitCode.usage);
}
