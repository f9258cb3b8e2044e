import type { Disk } from "../../ports/index.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { originOf, writeIdentifiedNow } from "../files/identified-write.ts";
import { decodeInventory, encodeInventory, formatListedLog, INVENTORY_FILE, type Inventory } from "./inventory.ts";

/** Reads the inventory of a log directory. Returns null if it is missing or damaged. Throws DiskError. */
export function readInventory(disk: Disk, directory: string): Inventory | null {
  const bytes = readBytes(disk, `${directory}/${INVENTORY_FILE}`);
  return bytes === null ? null : decodeInventory(bytes);
}

/** Returns whether the inventory is a copy of the file that the node wrote. Throws DiskError. */
export function isCopied(disk: Disk, directory: string, { head }: Inventory): boolean {
  return originOf(disk, `${directory}/${INVENTORY_FILE}`, (identity) => identity === head.identity) === "copy";
}

/** Replaces the inventory with one that names `identity`. By default, any copy of the file may use it. Throws DiskError. */
export function replaceInventory(disk: Disk, directory: string, { head, logs }: Inventory, identity = ""): void {
  const bytes = encodeInventory({ ...head, identity }, [...logs.values()].map(formatListedLog).join(""));
  disk.writeFileAtomicallySync(`${directory}/${INVENTORY_FILE}`, bytes);
}

/** Makes the next start treat the directory like a backup, if it has an inventory. Throws DiskError. */
export function markAsCopy(disk: Disk, directory: string): void {
  const inventory = readInventory(disk, directory);
  if (inventory !== null) replaceInventory(disk, directory, inventory, "none");
}

/** Replaces the inventory of a node that is not running. A copy remains one. Throws DiskError. */
export function updateInventory(disk: Disk, directory: string, inventory: Inventory): void {
  const { head, logs } = inventory;
  const isCopy = isCopied(disk, directory, inventory);
  const text = [...logs.values()].map(formatListedLog).join("");
  writeIdentifiedNow(disk, `${directory}/${INVENTORY_FILE}`, (identity) =>
    encodeInventory(isCopy ? head : { ...head, identity }, text),
  );
}
