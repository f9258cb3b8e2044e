import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

type Attributes = Readonly<Record<string, string | number | boolean>>;

export interface TestMetric {
  readonly name: string;
  readonly value: number | bigint;
  /** Absent for a gauge. */
  readonly sum?: "cumulative" | "delta";
  readonly attributes?: Attributes;
}

/** Encodes OpenTelemetry's MetricsData with a Protobuf library. */
export function encodeMetrics(metrics: readonly TestMetric[], resource: Attributes = {}): Uint8Array {
  const writer = new BinaryWriter();
  const nested = (field: number, write: () => void): void => {
    writer.tag(field, WireType.LengthDelimited).fork();
    write();
    writer.join();
  };
  const writeAttributes = (field: number, attributes: Attributes): void => {
    for (const [key, value] of Object.entries(attributes)) {
      nested(field, () => {
        writer.tag(1, WireType.LengthDelimited).string(key);
        nested(2, () => {
          if (typeof value === "string") writer.tag(1, WireType.LengthDelimited).string(value);
          else if (typeof value === "boolean") writer.tag(2, WireType.Varint).bool(value);
          else if (Number.isInteger(value)) writer.tag(3, WireType.Varint).int64(value);
          else writer.tag(4, WireType.Bit64).double(value);
        });
      });
    }
  };
  const writeMetric = ({ name, value, sum, attributes = {} }: TestMetric): void => {
    writer.tag(1, WireType.LengthDelimited).string(name);
    nested(sum === undefined ? 5 : 7, () => {
      nested(1, () => {
        writer.tag(3, WireType.Bit64).fixed64(1_700_000_000_000_000_000n);
        if (typeof value === "bigint") writer.tag(6, WireType.Bit64).sfixed64(value);
        else writer.tag(4, WireType.Bit64).double(value);
        writeAttributes(7, attributes);
      });
      if (sum === undefined) return;
      writer.tag(2, WireType.Varint).int32(sum === "delta" ? 1 : 2);
      writer.tag(3, WireType.Varint).bool(true);
    });
  };
  nested(1, () => {
    nested(1, () => writeAttributes(1, resource));
    nested(2, () => {
      for (const metric of metrics) nested(2, () => writeMetric(metric));
    });
  });
  return writer.finish();
}
