/**
 * An immutable hash map (a hash array mapped trie with 32 branches per level). `set` and `delete`
 * take O(log n) time and return a new map that shares all unchanged nodes with this one. Iteration
 * follows the keys' hashes, so the same changes give the same order on every machine.
 */
export class PersistentMap<K extends string | number, V> implements ReadonlyMap<K, V> {
  readonly size: number;
  private readonly root: Node<K, V> | null;

  private constructor(root: Node<K, V> | null, size: number) {
    this.root = root;
    this.size = size;
  }

  static empty<K extends string | number, V>(): PersistentMap<K, V> {
    return EMPTY as unknown as PersistentMap<K, V>;
  }

  static of<K extends string | number, V>(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    let map = PersistentMap.empty<K, V>();
    for (const [key, value] of entries) map = map.set(key, value);
    return map;
  }

  get(key: K): V | undefined {
    let node = this.root;
    let hash = hashKey(key);
    while (node !== null) {
      if (node.children === null) {
        const at = node.keys.indexOf(key);
        return at < 0 ? undefined : node.values[at];
      }
      const bit = 1 << (hash & 31);
      if ((node.bitmap & bit) === 0) return undefined;
      node = node.children[popCount(node.bitmap & (bit - 1))];
      hash >>>= 5;
    }
    return undefined;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  /**
   * Returns a map in which `key` has `value`, which must not be undefined. Returns this map itself
   * if nothing changes.
   */
  set(key: K, value: V): PersistentMap<K, V> {
    const before = this.get(key);
    if (before === value) return this;
    const root = insert(this.root, key, value, hashKey(key), 0);
    return new PersistentMap(root, before === undefined ? this.size + 1 : this.size);
  }

  delete(key: K): PersistentMap<K, V> {
    if (!this.has(key)) return this;
    if (this.size === 1) return PersistentMap.empty();
    return new PersistentMap(remove(this.root as Node<K, V>, key, hashKey(key)), this.size - 1);
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void, self?: unknown): void {
    // This is several times faster than the iterator.
    const walk = ({ children, keys, values }: Node<K, V>): void => {
      if (children !== null) for (const child of children) walk(child);
      else for (let i = 0; i < keys.length; i++) visit.call(self, values[i], keys[i], this);
    };
    if (this.root !== null) walk(this.root);
  }

  *entries(): MapIterator<[K, V]> {
    const path: Node<K, V>[] = this.root === null ? [] : [this.root];
    while (path.length > 0) {
      const node = path.pop() as Node<K, V>;
      if (node.children === null) {
        for (let i = 0; i < node.keys.length; i++) yield [node.keys[i], node.values[i]];
      } else {
        for (let i = node.children.length - 1; i >= 0; i--) path.push(node.children[i]);
      }
    }
  }

  *keys(): MapIterator<K> {
    for (const [key] of this.entries()) yield key;
  }

  *values(): MapIterator<V> {
    for (const [, value] of this.entries()) yield value;
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  get [Symbol.toStringTag](): string {
    return "PersistentMap";
  }
}

/**
 * A branch (one child per set bit of `bitmap`) or a leaf (up to `MAX_LEAF_KEYS` keys, or more if no
 * hash bits are left).
 */
interface Node<K, V> {
  readonly bitmap: number;
  readonly children: readonly Node<K, V>[] | null;
  readonly keys: readonly K[];
  readonly values: readonly V[];
}

const MAX_LEAF_KEYS = 8;
const MAX_DEPTH = 6;
const NONE: readonly never[] = [];

function insert<K extends string | number, V>(
  node: Node<K, V> | null,
  key: K,
  value: V,
  hash: number,
  depth: number,
): Node<K, V> {
  if (node === null) return { bitmap: 0, children: null, keys: [key], values: [value] };
  if (node.children === null) {
    const at = node.keys.indexOf(key);
    if (at >= 0) return { bitmap: 0, children: null, keys: node.keys, values: node.values.with(at, value) };
    if (node.keys.length < MAX_LEAF_KEYS || depth > MAX_DEPTH) {
      return { bitmap: 0, children: null, keys: [...node.keys, key], values: [...node.values, value] };
    }
    let branch: Node<K, V> = { bitmap: 0, children: NONE, keys: NONE, values: NONE };
    for (let i = 0; i < node.keys.length; i++) {
      branch = insert(branch, node.keys[i], node.values[i], hashKey(node.keys[i]) >>> (5 * depth), depth);
    }
    return insert(branch, key, value, hash, depth);
  }
  const bit = 1 << (hash & 31);
  const at = popCount(node.bitmap & (bit - 1));
  const has = (node.bitmap & bit) !== 0;
  const child = insert(has ? node.children[at] : null, key, value, hash >>> 5, depth + 1);
  const children = has ? node.children.with(at, child) : node.children.toSpliced(at, 0, child);
  return { bitmap: node.bitmap | bit, children, keys: NONE, values: NONE };
}

/** Removes `key`, which must be in the node. Returns null if the node becomes empty. */
function remove<K extends string | number, V>(node: Node<K, V>, key: K, hash: number): Node<K, V> | null {
  if (node.children === null) {
    if (node.keys.length === 1) return null;
    const at = node.keys.indexOf(key);
    return {
      bitmap: 0,
      children: null,
      keys: node.keys.toSpliced(at, 1),
      values: node.values.toSpliced(at, 1),
    };
  }
  const bit = 1 << (hash & 31);
  const at = popCount(node.bitmap & (bit - 1));
  const child = remove(node.children[at], key, hash >>> 5);
  if (child !== null) {
    return { bitmap: node.bitmap, children: node.children.with(at, child), keys: NONE, values: NONE };
  }
  if (node.children.length === 1) return null;
  return { bitmap: node.bitmap & ~bit, children: node.children.toSpliced(at, 1), keys: NONE, values: NONE };
}

/** Hashes a string (FNV-1a over its code units) or an integer to 32 unsigned bits. */
function hashKey(key: string | number): number {
  let hash = 0x811c9dc5;
  if (typeof key === "number") {
    hash = Math.imul(key ^ (key >>> 16), 0x45d9f3b);
    hash = Math.imul(hash ^ (hash >>> 16), 0x45d9f3b);
    return (hash ^ (hash >>> 16)) >>> 0;
  }
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 15)) >>> 0;
}

function popCount(bits: number): number {
  bits -= (bits >>> 1) & 0x55555555;
  bits = (bits & 0x33333333) + ((bits >>> 2) & 0x33333333);
  return Math.imul((bits + (bits >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

const EMPTY = Reflect.construct(PersistentMap, [null, 0]) as PersistentMap<never, never>;
