import * as fs from "node:fs";
import type { DiskFile } from "../../core/ports/index.js";
import { processDescriptors } from "./descriptors.js";
import { NodeDisk } from "./disk.js";
import { withDiskErrors } from "./disk-error.js";
import { NodeFile } from "./disk-file.js";

/** A disk that opens files only for reading, because a failing disk is often mounted read-only. */
export class ReadOnlyDisk extends NodeDisk {
  override open(path: string): DiskFile {
    const fd = withDiskErrors(path, () => fs.openSync(path, "r"));
    return new NodeFile(path, fd, null, processDescriptors(), () => false);
  }
}
