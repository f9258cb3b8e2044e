import { hash, timingSafeEqual } from "node:crypto";

/** Compares in a time that reveals neither the secret's content nor its length. */
export function isSameSecret(offered: string | undefined, secret: string): boolean {
  return timingSafeEqual(hash("sha256", offered ?? "", "buffer"), hash("sha256", secret, "buffer"));
}
