import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { DEFAULT_OPTIONS, LocalCluster } from "../../src/cluster/local-cluster.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { withAdmin } from "../../test/support/cluster.ts";
import { type Outcome, startMain } from "../../test/support/main-process.ts";
import { readCommittedState } from "../final-state.ts";
import type { Testbed } from "../testbed.ts";

const KEPT_BACKUPS = 3;

/** A chain of incremental backups, made and restored with the command line. */
export class Backups {
  made = 0;
  /** Number of backups that a fault interrupted. */
  failed = 0;
  private readonly bed: Testbed;
  private readonly folder: string;

  constructor(bed: Testbed) {
    this.bed = bed;
    this.folder = join(bed.cluster.plan.directory, "backups");
  }

  /** Adds a backup during a fault. It may fail, but must not spoil the later ones. */
  async attempt(): Promise<void> {
    const { code, stderr } = await this.create();
    if (code === 0) this.made++;
    else this.failed++;
    this.bed.load.record("backups", { type: "note", text: `exit code ${code}: ${stderr}` });
  }

  /** Adds a last backup and restores it. Throws unless that has the cluster's records and offsets. */
  async restoreLast(): Promise<void> {
    const { bed, folder } = this;
    const dataDir = join(bed.cluster.plan.directory, "restored");
    requireSuccess("create", await this.create());
    this.made++;
    requireSuccess("verify", await startMain(["backup", "verify", folder]).ended);
    requireSuccess("restore", await startMain(["backup", "restore", folder, "--data-dir", dataDir]).ended);
    const original = await bed.query("the cluster's state", (admin) => readCommittedState(bed, admin));
    const cluster = await LocalCluster.start({ ...DEFAULT_OPTIONS, dataDir, anyPort: true, consolePort: null });
    try {
      const restored = await withAdmin(cluster, (admin) => readCommittedState(bed, admin));
      for (const part of ["records", "offsets"] as const)
        if (!isDeepStrictEqual(restored[part], original[part])) throw new Error(`The restored ${part} differ.`);
    } finally {
      await cluster.stopNow();
    }
  }

  private create(): Promise<Outcome> {
    const access = accessOptions(this.bed);
    return startMain(["backup", "create", this.folder, "--keep", String(KEPT_BACKUPS), ...access]).ended;
  }
}

/** Returns the options with which a command logs in as the administrator. */
export function accessOptions({ site, cluster }: Testbed): string[] {
  const settings = join(cluster.plan.directory, "admin.properties");
  if (!existsSync(settings)) writeFileSync(settings, formatProperties(site.adminSettings), { mode: 0o600 });
  return ["--bootstrap-server", site.adminServers, "--command-config", settings];
}

export function requireSuccess(command: string, { code, stdout, stderr }: Outcome): void {
  if (code !== 0) throw new Error(`backup ${command} exited with code ${code}:\n${stdout}${stderr}`);
}
