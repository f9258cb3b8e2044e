/** Sets of values by key, in the order of insertion. Most keys have one value, which needs no `Set`. */
export class MultiMap<K, V extends object> {
  private readonly entries = new Map<K, V | Set<V>>();

  get(key: K): V[] {
    const found = this.entries.get(key);
    return found === undefined ? [] : found instanceof Set ? [...found] : [found];
  }

  add(key: K, value: V): void {
    const found = this.entries.get(key);
    if (found instanceof Set) found.add(value);
    else this.entries.set(key, found === undefined ? value : new Set([found, value]));
  }

  delete(key: K, value: V): void {
    const found = this.entries.get(key);
    if (found === value || (found instanceof Set && found.delete(value) && found.size === 0)) this.entries.delete(key);
  }
}
