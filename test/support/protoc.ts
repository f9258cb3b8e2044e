import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { fromBinary } from "@bufbuild/protobuf";
import { type FileDescriptorSet, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { condaPackage, toolSkipReason } from "./tools.ts";

/** The `skip` option of a test that needs protoc. Debian's is too old for editions, so it comes from conda-forge. */
export const withoutProtoc: string | false = toolSkipReason("micromamba", "--version");

/** Compiles files, given by name, and returns their descriptors and those of their imports. */
export async function runProtoc(files: Readonly<Record<string, string>>): Promise<FileDescriptorSet> {
  const installed = await condaPackage("libprotobuf", "7.35.1");
  const cwd = await mkdtemp(join(tmpdir(), "holdfast-protoc-"));
  try {
    for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
    const args = ["-I.", `-I${join(installed, "include")}`, "--include_imports", "-oset", ...Object.keys(files)];
    await promisify(execFile)(join(installed, "bin", "protoc"), args, { cwd, maxBuffer: 2 ** 26 });
    return fromBinary(FileDescriptorSetSchema, await readFile(join(cwd, "set")));
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
