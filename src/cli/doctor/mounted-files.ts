import { describeUnusedFile, isMissed, type UnusedFile } from "../container/unused-files.ts";
import { finding, type MoveFinding } from "./verdict.ts";

const REMEDIES: Readonly<Record<UnusedFile["kind"], string>> = {
  "broker config":
    "If the container runs kafka-server-start on it, check with --config FILE --ignore-variables. Otherwise mount it as /mnt/shared/config/server.properties, or remove it.",
  "JAAS file": "Name it in KAFKA_OPTS, with -Djava.security.auth.login.config=FILE.",
  "JVM config": "Set ssl.enabled.protocols and ssl.cipher.suites instead, and remove the mount.",
  "init script": "Run it in an init container, or use HOLDFAST_SEED_FILE.",
  script: "If it changes the node's config, this check has not seen the result.",
  "other config": "",
  unchecked: "Look for configs and scripts there yourself.",
};

export function judgeUnusedFiles(files: readonly UnusedFile[], readsFile: boolean): MoveFinding[] {
  return files.map((file) => {
    const isScript = file.kind.endsWith("script");
    const isObstacle = isMissed(file, readsFile);
    const level = isObstacle ? "obstacle" : file.kind === "other config" ? "note" : "warning";
    return finding(
      level,
      "mounted file",
      describeUnusedFile(file),
      isScript && isObstacle
        ? "Set these as variables of the container, and remove them from the script."
        : REMEDIES[file.kind],
    );
  });
}
