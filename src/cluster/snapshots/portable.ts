import { isBackupReport } from "../../core/base/backup-time.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";

/**
 * Matches broker properties that are neither written to snapshot files nor read from them: secrets,
 * and machine-specific settings such as addresses, directories and credentials.
 */
const LOCAL_PROPERTIES =
  /^(listener|advertised\.|inter\.broker\.|controller\.(listener|quorum)|security\.|ssl\.|sasl\.|http\.|log\.dirs?$|metadata\.log\.dir$|cordoned\.|(node|broker)\.id|process\.roles$|authorizer\.|super\.users$|allow\.everyone|principal\.|connections\.max\.reauth|delegation\.|config\.providers|holdfast\.(allow\.weaker\.access|sync|placement|ack\.after|audit\.log|seeded\.access|schema\.registry\.listener)$)|password|secret/;

/** Kafka's resource type for broker configs. */
const BROKER_RESOURCE = 4;

/** Returns whether a broker property is allowed in a snapshot file. */
export function isPortableProperty(name: string): boolean {
  return !LOCAL_PROPERTIES.test(name) && !isBackupReport(name);
}

/**
 * Returns whether a metadata record is allowed in a snapshot file. User credentials are excluded.
 */
export function isPortableRecord(record: MetadataRecord): boolean {
  switch (record.kind) {
    case "UserScramCredentialRecord":
    case "DelegationTokenRecord":
      return false;
    case "ConfigRecord":
      return record.value.resourceType !== BROKER_RESOURCE || isPortableProperty(record.value.name);
    default:
      return true;
  }
}

/** Returns only the properties that are allowed in a snapshot file. */
export function portableProperties(properties: Readonly<Record<string, string>>): Record<string, string> {
  // A reference to a config provider means nothing without that provider.
  const portable = Object.entries(properties).filter(
    ([name, value]) => isPortableProperty(name) && !value.includes("${"),
  );
  return Object.fromEntries(portable);
}
