import { once } from "node:events";
import { statSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { OffsetRange } from "../../admin/reports.ts";
import { countOffsets, offsetsText } from "../../core/base/offset-ranges.ts";
import type { TopicPartition } from "../../core/base/topic-partition.ts";
import type { Disk } from "../../core/ports/index.ts";
import { readJournal, tailFinder } from "../../core/server/recovery/journal-walk.ts";
import { segmentFiles } from "../../core/server/recovery/log-walk.ts";
import { storedRecords } from "../../core/server/recovery/stored-records.ts";
import { readPartitionMetadata } from "../../core/storage/directories/meta-properties.ts";
import { PARTITION_METADATA, parsePartitionDirectoryName } from "../../core/storage/files/file-names.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { printable } from "../output/damage-text.ts";
import { endIncomplete } from "../output/incomplete-read.ts";
import { fileDamageText } from "../output/node-text.ts";
import { counted, note, printBytes } from "../output/output.ts";
import { recordFormatter } from "../output/record-output.ts";
import type { ExportOptions } from "./recover-options.ts";
import { corePath, readOnlyPorts, withFileFailures } from "./stopped-nodes.ts";

/** Amount of output that is collected for one write, in bytes. */
const CHUNK_BYTES = 64 * 1024;

/** Prints the records in a log's folder or in a segment file. */
export function exportRecords(given: string, options: ExportOptions): Promise<void> {
  return withFileFailures(async () => {
    const ports = readOnlyPorts();
    const { files, place } = findSegments(ports.disk, given);
    const folder = corePath(given);
    // Only a log's own folder can be continued by the journal next to it.
    const isLog = parsePartitionDirectoryName(basename(folder)) !== null;
    const journal = isLog ? readJournal(ports, dirname(folder)) : null;
    const topicId = isLog ? readPartitionMetadata(ports.disk, `${folder}/${PARTITION_METADATA}`) : null;
    const findTail = tailFinder(journal, topicId, place.partition);
    const format = recordFormatter(options);
    const output = new BufferedOutput();
    const gaps = { count: 0, offsets: 0, first: null as OffsetRange | null };
    const leftOut = { aborted: 0, unfinished: 0 };
    let records = 0;
    let damaged = 0;
    for (const part of storedRecords(ports, files, options.isolation === "read_committed", findTail)) {
      if (part.kind === "record") {
        const { offset, timestamp, exactTimestamp, key, value, headers } = part.cursor;
        records++;
        if (output.add(format({ ...place, offset, timestamp, exactTimestamp, key, value, headers })))
          await output.flush();
      } else if ("records" in part) leftOut[part.kind] += part.records;
      else if (part.kind === "gap") {
        gaps.count++;
        gaps.offsets += countOffsets([part]);
        gaps.first ??= part;
      } else {
        damaged++;
        await output.flush();
        if (part.kind === "damage") note(`Damaged: ${fileDamageText(part.damage)}`);
        else note(`Damaged: ${offsetsText([part])} cannot be decoded: ${printable(part.detail)}`);
      }
    }
    journal?.close();
    await output.flush();
    if (gaps.first !== null) {
      const others = gaps.count === 1 ? "" : ` and ${gaps.offsets - countOffsets([gaps.first])} later ones`;
      note(
        `The files do not contain ${offsetsText([gaps.first])}${others}, which compaction removed or which are lost.`,
      );
    }
    if (leftOut.aborted > 0) note(`Left out ${counted(leftOut.aborted)} of aborted transactions.`);
    if (leftOut.unfinished > 0)
      note(
        `Left out ${counted(leftOut.unfinished)} of transactions that are still open in these files, and may have committed later. --isolation read_uncommitted includes them.`,
      );
    note(`Exported ${counted(records)}${damaged === 0 ? "" : `, and found damage in ${counted(damaged, "place")}`}.`);
    if (damaged > 0) process.exitCode = ExitCode.failure;
    else if (leftOut.unfinished > 0) endIncomplete(options);
  });
}

function findSegments(disk: Disk, given: string): { files: string[]; place: TopicPartition } {
  const path = corePath(given);
  const advice = "`holdfast status` and `holdfast recover --data-dir DIR` list the set-aside folders.";
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new Failure(`${given} does not exist.`, advice, ExitCode.usage);
  const files = stat.isDirectory()
    ? segmentFiles(disk, path)
    : stat.isFile() && /\.(log|kept)$/.test(path)
      ? [path]
      : [];
  if (files.length === 0)
    throw new Failure(
      `${given} is neither a segment file (.log) nor a folder that contains one.`,
      advice,
      ExitCode.usage,
    );
  const folder = basename(stat.isDirectory() ? path : dirname(path)).replace(/\.[0-9a-f]{32}-\w+$/, "");
  return { files, place: parsePartitionDirectoryName(folder) ?? { topic: "", partition: -1 } };
}

/** Writes to standard output in chunks, and no faster than the reader reads. */
class BufferedOutput {
  private lines: Uint8Array[] = [];
  private bytes = 0;

  /** Adds a line. Returns whether the caller must flush. */
  add(line: Uint8Array): boolean {
    this.lines.push(line);
    this.bytes += line.length;
    return this.bytes >= CHUNK_BYTES;
  }

  async flush(): Promise<void> {
    const chunk = Buffer.concat(this.lines);
    this.lines = [];
    this.bytes = 0;
    if (!printBytes(chunk)) await once(process.stdout, "drain");
  }
}
