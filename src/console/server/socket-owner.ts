import { existsSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";

/** Linux lists all TCP sockets here. The second file is missing without IPv6. */
const TABLES: readonly string[] = ["/proc/net/tcp", "/proc/net/tcp6"];
const [LOCAL_ADDRESS, REMOTE_ADDRESS, USER_ID] = [1, 2, 7];

/** Returns whether the other end of a connection is known to be another user of this machine, other than root. */
export function isFromOtherUser({ localPort, remotePort }: Pick<Socket, "localPort" | "remotePort">): boolean {
  const portOf = (address = ""): number => Number.parseInt(address.split(":")[1], 16);
  return TABLES.filter((path) => existsSync(path))
    .flatMap((path) => readFileSync(path, "latin1").split("\n"))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => portOf(fields[LOCAL_ADDRESS]) === remotePort && portOf(fields[REMOTE_ADDRESS]) === localPort)
    .some((fields) => ![0, process.getuid?.()].includes(Number(fields[USER_ID])));
}
