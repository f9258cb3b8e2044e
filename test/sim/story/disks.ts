import type { StoryCluster } from "./cluster.ts";

/** Delays the next sync of a file whose path begins with `prefix`. All other operations of the disk stay fast. */
export function hangOneSync(cluster: StoryCluster, id: number, prefix: string, forMs = 60_000): void {
  const disk = cluster.disk(id);
  const usualUs = disk.delayUs.bind(disk);
  disk.delayUs = (typicalUs, operation, path): number => {
    if (operation !== "sync" || !path.startsWith(prefix)) return usualUs(typicalUs, operation, path);
    disk.delayUs = usualUs;
    return forMs * 1000;
  };
}
