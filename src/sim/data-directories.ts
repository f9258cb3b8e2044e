import { METADATA_TOPIC, partitionDirectoryName } from "../core/storage/files/file-names.ts";

/** The log directories that a simulated node can have. The first holds the metadata log. */
export const DATA_DIRECTORIES: readonly string[] = ["/data", "/more"];
export const METADATA_FOLDER = `${DATA_DIRECTORIES[0]}/${partitionDirectoryName(METADATA_TOPIC, 0)}`;
