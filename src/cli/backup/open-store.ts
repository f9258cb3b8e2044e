import { DirectoryStore } from "../../backup/directory-store.ts";
import type { BackupStore } from "../../backup/store.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

/** Returns the store that a command's argument names: a directory, or `s3://BUCKET/PREFIX`. */
export async function openStore(place: string): Promise<BackupStore> {
  // A single letter is a drive of Windows.
  const scheme = /^([a-z][a-z\d+.-]+):\/\//i.exec(place)?.[1].toLowerCase();
  if (scheme === undefined) return new DirectoryStore(place);
  if (scheme !== "s3") {
    const advice = "Use a directory, or s3://BUCKET/PREFIX. AWS_ENDPOINT_URL selects a server other than Amazon's.";
    throw new Failure(`Backups cannot be kept at ${place}.`, advice, ExitCode.usage);
  }
  const [{ S3Store }, { parseS3Location }] = await Promise.all([
    import("../../backup/s3-store.ts"),
    import("../../backup/s3-location.ts"),
  ]);
  return new S3Store(parseS3Location(place, process.env));
}
