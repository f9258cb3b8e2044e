import * as fs from "node:fs";
import { dirname } from "node:path";

/** Error codes that apply to a whole disk. Messages for these errors include the disk's name. */
const DISK_ERROR_CODES = new Set(["ENOSPC", "EDQUOT", "EROFS", "EIO"]);

/** Returns the error message, with the disk's name if the error concerns the whole disk. */
export function withDiskName(message: string, code: string | undefined, path: string): string {
  const disk = code !== undefined && DISK_ERROR_CODES.has(code) ? mountedDisk(path) : null;
  return disk === null ? message : `${message}; ${disk}`;
}

/**
 * Returns the disk that holds a path, such as "/dev/sda1 mounted at /data", or null if the system
 * does not report it.
 */
function mountedDisk(path: string): string | null {
  if (process.platform !== "linux") return null;
  let mounts: string;
  try {
    mounts = fs.readFileSync("/proc/self/mountinfo", "utf8");
  } catch {
    // A container may hide /proc, or the process may have no free descriptors.
    return null;
  }
  const real = existingPath(path);
  let found: { source: string; point: string } | null = null;
  for (const line of mounts.split("\n")) {
    // Example line: "36 35 98:0 /root /data rw,noatime master:1 - ext4 /dev/sda1 rw"
    const [mount, filesystem] = line.split(" - ");
    if (filesystem === undefined) continue;
    const point = unescapeOctal(mount.split(" ")[4]);
    const isAbove = point === "/" || real === point || real.startsWith(`${point}/`);
    // If several mounts share a path, the last one hides the others.
    if (isAbove && point.length >= (found?.point.length ?? 0)) {
      found = { source: unescapeOctal(filesystem.split(" ")[1]), point };
    }
  }
  return found === null ? null : `${found.source} mounted at ${found.point}`;
}

/** Returns the nearest existing directory, with symbolic links resolved. */
function existingPath(path: string): string {
  try {
    return fs.realpathSync(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : existingPath(parent);
  }
}

/** Decodes octal escapes, which mountinfo uses for spaces and similar characters. */
function unescapeOctal(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
