import type { RecordPorts } from "../admin/client/client-runtime.ts";
import { isControl } from "../core/protocol/records/batch.ts";
import type { RecordInput } from "../core/protocol/records/builder.ts";
import { RecordCursor } from "../core/protocol/records/cursor.ts";
import { HIGHEST_ID_SUBJECT, subjectRecord } from "../registry/records.ts";
import { contextOf } from "../registry/subject-names.ts";

/** The lost cluster may have issued more ids, which clients still have in their caches and outboxes. */
export const SCHEMA_ID_MARGIN = 100_000;
const MAX_SCHEMA_ID = 2 ** 31 - 1;

/** The highest schema id of each context in `_schemas`. */
export class SchemaIds {
  private readonly highest = new Map([["", 0]]);
  private readonly cursor: RecordCursor;

  constructor({ compression }: RecordPorts) {
    this.cursor = new RecordCursor(compression);
  }

  replay(batch: Uint8Array): void {
    if (isControl(batch, 0)) return;
    const { cursor, highest } = this;
    for (cursor.reset(batch, 0); cursor.next();) {
      const [{ subject }, { id }] = [fieldsOf(cursor.key), fieldsOf(cursor.value)];
      if (typeof subject !== "string") continue;
      const context = contextOf(subject);
      if (Number.isInteger(id)) highest.set(context, Math.max(highest.get(context) ?? 0, id as number));
    }
  }

  /** Returns the records that make the registry skip ahead. At least half of the remaining ids stay available. */
  toRecords(): RecordInput[] {
    return [...this.highest].map(([context, highest]) => {
      const id = highest + Math.min(SCHEMA_ID_MARGIN, Math.floor((MAX_SCHEMA_ID - highest) / 2));
      const { key, value } = subjectRecord("NOOP", context + HIGHEST_ID_SUBJECT, { id });
      return { key: Buffer.from(key), value: Buffer.from(value ?? "") };
    });
  }
}

function fieldsOf(bytes: Uint8Array | null): Record<string, unknown> {
  try {
    return (bytes && JSON.parse(new TextDecoder().decode(bytes))) ?? {};
  } catch {
    // The registry skips such a record too.
    return {};
  }
}
