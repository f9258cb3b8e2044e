import * as fs from "node:fs";
import type { DiskFile } from "../../core/ports/index.ts";
import { processDescriptors } from "./descriptors.ts";
import { NodeDisk } from "./disk.ts";
import { withDiskErrors } from "./disk-error.ts";
import { NodeFile } from "./disk-file.ts";

/** A disk that opens files only for reading, because a failing disk is often mounted read-only. */
export class ReadOnlyDisk extends NodeDisk {
  override open(path: string): DiskFile {
    const fd = withDiskErrors(path, () => fs.openSync(path, "r"));
    return new NodeFile(path, fd, null, processDescriptors(), () => false);
  }
}
