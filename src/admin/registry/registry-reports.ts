/** The registry schema used to encode a key or value that the user entered. */
export interface SchemaChoice {
  readonly subject: string;
  readonly version: number | "latest";
  /** Full name of a Protobuf message; null or omitted for the schema's first message. */
  readonly message?: string | null;
}

/** A subject of the schema registry. */
export interface Subject {
  readonly name: string;
  /** Type of the schema: "AVRO", "PROTOBUF" or "JSON"; "" if unknown. */
  readonly type: string;
  /** Number of the latest version; null if unknown. */
  readonly version: number | null;
}

export interface SchemaVersion {
  readonly version: number;
  readonly id: number;
  readonly type: string;
  readonly schema: string;
  readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  /** Names of the messages in a Protobuf schema. The first one is the default. */
  readonly messages?: readonly string[];
  /** Content of `schema` as JSON, if it is a Protobuf descriptor in base64. */
  readonly descriptor?: string;
}

export interface SubjectDetail {
  /** Compatibility level of the subject; "" if unknown. */
  readonly compatibility: string;
  /** Global level of the registry if the subject's level is NONE; otherwise "". */
  readonly globalCompatibility: string;
  readonly versions: readonly SchemaVersion[];
  /** Ways in which records may be misread because of the latest version. */
  readonly warnings?: readonly string[];
}

/** A schema to check or register. */
export interface NewSchema {
  readonly type: "AVRO" | "PROTOBUF" | "JSON";
  readonly schema: string;
  readonly references: SchemaVersion["references"];
}

export interface CompatibilityCheck {
  readonly isCompatible: boolean;
  readonly messages: readonly string[];
  /** Ways in which records may be misread even if the schema is compatible. */
  readonly warnings?: readonly string[];
}
