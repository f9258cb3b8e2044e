import { fileURLToPath } from "node:url";
import { DISTRIBUTION, RUNS_FROM_SOURCES } from "../distribution.ts";

/** The addon of fs-native-extensions. A length of 0 means the whole file. It throws the system's errors. */
interface LockAddon {
  tryLock(fd: number, offset: number, length: number, isExclusive: boolean): void;
}

let addon: LockAddon | null = null;

/**
 * Locks a file on Linux, and returns false if it is locked already. The lock belongs to the open file (`F_OFD_SETLK`),
 * so it outlasts other descriptors of the file, and conflicts with Java's. Throws if the addon cannot be loaded, or the
 * file system has no locks.
 *
 * Only the kernel can lock against containers that share a volume, because they share neither sockets nor process ids.
 * A lease would delay the successor of a killed node, and would not stop a paused one.
 */
export function tryLockFile(fd: number): boolean {
  addon ??= loadAddon();
  try {
    addon.tryLock(fd, 0, 0, true);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EAGAIN" || code === "EACCES") return false;
    throw error;
  }
}

/**
 * Loads the addon, whose binaries the build copies. The package's own loader takes longer than the addon, and refuses
 * Alpine, although the binaries link against musl too. Releases from 1.5.5 on import `fcntl64`, which musl lacks
 * (`readelf --dyn-syms` shows that), so the version is fixed.
 */
function loadAddon(): LockAddon {
  const module = { exports: {} };
  const path = RUNS_FROM_SOURCES
    ? `../node_modules/fs-native-extensions/prebuilds/linux-${process.arch}/fs-native-extensions.node`
    : `libraries/file-lock-linux-${process.arch}.node`;
  process.dlopen(module, fileURLToPath(new URL(path, DISTRIBUTION)));
  return module.exports as LockAddon;
}
