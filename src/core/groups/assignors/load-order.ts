/**
 * Orders members by load, which is their number of partitions. Finding the least or most loaded
 * member takes constant time as long as loads change by 1 at a time.
 */
export class LoadOrder<T> {
  private readonly loads: Map<T, number>;
  private readonly byLoad: Set<T>[] = [];
  private low = 0;
  private high = 0;

  /** `loads` is shared with other `LoadOrder` instances, so change it only through `changeLoad`. */
  constructor(members: readonly T[], loads: Map<T, number>) {
    this.loads = loads;
    for (const member of members) this.add(member);
  }

  add(member: T): void {
    const load = this.loads.get(member) ?? 0;
    while (this.byLoad.length <= load) this.byLoad.push(new Set());
    this.byLoad[load].add(member);
    this.low = Math.min(this.low, load);
    this.high = Math.max(this.high, load);
  }

  remove(member: T): void {
    this.byLoad[this.loads.get(member) ?? 0]?.delete(member);
  }

  changeLoad(member: T, by: number): void {
    this.remove(member);
    this.loads.set(member, (this.loads.get(member) ?? 0) + by);
    this.add(member);
  }

  /** Returns a member with the lowest load, or null if there is none. */
  leastLoaded(): T | null {
    while (this.low < this.high && this.byLoad[this.low].size === 0) this.low++;
    return first(this.byLoad[this.low]);
  }

  /** Returns a member with the highest load, or null if there is none. */
  mostLoaded(): T | null {
    while (this.high > this.low && this.byLoad[this.high].size === 0) this.high--;
    return first(this.byLoad[this.high]);
  }
}

function first<T>(members: Set<T> | undefined): T | null {
  return members?.values().next().value ?? null;
}
