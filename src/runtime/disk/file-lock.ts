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

/** See docs/decisions/0072-lock-directories-in-the-kernel.md for why this does not use the package's own loader. */
function loadAddon(): LockAddon {
  const module = { exports: {} };
  const path = RUNS_FROM_SOURCES
    ? `../node_modules/fs-native-extensions/prebuilds/linux-${process.arch}/fs-native-extensions.node`
    : `libraries/file-lock-linux-${process.arch}.node`;
  process.dlopen(module, fileURLToPath(new URL(path, DISTRIBUTION)));
  return module.exports as LockAddon;
}
