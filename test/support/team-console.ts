import type { TestContext } from "node:test";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { type NamedCluster, serveConsoleForClusters } from "../../src/console/server/serve.ts";
import { CHECK_MS } from "../../src/console/server/team/sessions.ts";
import type { SignInOptions } from "../../src/console/server/team/team-console.ts";

export type Headers = Record<string, string>;
export const HOUR_MS = 3_600_000;

/** Starts a console for a team, whose clock and checks of sessions the test can advance. */
export async function openTeamConsole(
  context: TestContext,
  base: ClientRuntime,
  clustersFor: (runtime: ClientRuntime) => NamedCluster[],
  options: Partial<SignInOptions> = {},
) {
  let skippedMs = 0;
  const checks = new Set<() => void>();
  const runtime: ClientRuntime = {
    ...base,
    wallMs: () => Date.now() + skippedMs,
    later(ms, body, keepsAlive) {
      if (ms !== CHECK_MS) return base.later(ms, body, keepsAlive);
      checks.add(body);
      return { cancel: () => checks.delete(body) };
    },
  };
  const log: Record<string, string>[] = [];
  const signIn = {
    takesPasswords: true,
    sessionMs: 2 * HOUR_MS,
    maxSessions: 20,
    log: (entry: Headers) => log.push(entry),
    ...options,
  };
  const { url, close } = await serveConsoleForClusters(clustersFor(runtime), "127.0.0.1", 0, { signIn });
  context.after(close);
  const ask = (headers: Headers, path: string, body?: object): Promise<Response> =>
    fetch(new URL(path, url), {
      headers,
      redirect: "manual",
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  return {
    ...{ url, log, ask },
    text: async (...request: Parameters<typeof ask>) => (await ask(...request)).text(),
    statuses: (...sessions: Headers[]) =>
      Promise.all(sessions.map(async (each) => (await ask(each, "/api/topics")).status)),
    async skip(ms: number): Promise<void> {
      skippedMs += ms;
      for (const check of [...checks]) if (checks.delete(check)) await check();
    },
  };
}

/** Returns the text of a stream up to the chunk in which `end` appears. */
export async function readUntil(response: Response, end: string): Promise<string> {
  let text = "";
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk);
    if (text.includes(end)) break;
  }
  return text;
}
