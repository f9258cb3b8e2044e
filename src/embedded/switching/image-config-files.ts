// Where the images of Kafka look for a mounted server.properties.

/** Bitnami's image copies the mounted folder here, so configs name their files at this path. */
export const BITNAMI_CONFIG = "/opt/bitnami/kafka/config";

export interface MountedFile {
  readonly path: string;
  /** What the file's image does if there are also variables. */
  readonly variables: "override the file" | "are ignored" | "replace the file";
}

/** Returns the files that the images look for, in order of precedence. */
export function configFiles(root: string, bitnamiFolder: string = `${root}/bitnami/kafka/config`): MountedFile[] {
  const folders: readonly (readonly [string, MountedFile["variables"]])[] = [
    [`${root}/mnt/shared/config`, "override the file"],
    [bitnamiFolder, "are ignored"],
    [`${root}/opt/bitnami/kafka/conf`, "are ignored"],
    [root + BITNAMI_CONFIG, "override the file"],
    [`${root}/opt/kafka/config`, "override the file"],
    [`${root}/etc/kafka/docker`, "replace the file"],
  ];
  return folders.map(([folder, variables]) => ({ path: `${folder}/server.properties`, variables }));
}
