import { clientsText, findNewReader } from "../../core/base/new-readers.ts";
import { readersOf } from "../../core/metadata/acls.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import { AclReader } from "../backup/kafka-acls.ts";

const FIRST_VERSION_WITH_READERS = 2;

/** Returns why a copy of `source`'s records in `copy` might reach new readers, as a sentence; null if it cannot. */
export async function describeNewReader(admin: Admin, source: string, copy: string): Promise<string | null> {
  const sentence = (reader: string | null): string | null =>
    reader && `The ACLs let ${reader} read ${copy}, but not ${source}.`;
  const link = await admin.any();
  if ((link.versionOf(Apis.DescribeCluster) ?? 0) >= FIRST_VERSION_WITH_READERS) {
    const { errorCode, newReader } = await link.call(Apis.DescribeCluster, { newReaderOf: { source, copy } });
    if (errorCode === ErrorCode.NONE && newReader !== null) return sentence(newReader.name);
  }
  // Another Kafka lists its ACLs, but not whether it opens the topics that have none.
  const { acls, flaw } = await new AclReader(admin).read();
  if (flaw !== null) return `It is unknown whether all readers of ${copy} may read ${source}, because ${flaw}.`;
  const [reader] = [false, true].flatMap(
    (isOpen) => findNewReader(readersOf(source, acls, isOpen), readersOf(copy, acls, isOpen), []) ?? [],
  );
  return sentence(reader === undefined ? null : clientsText(reader));
}
