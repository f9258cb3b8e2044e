/**
 * Returns whether two secrets are equal. The running time depends only on their lengths, so that
 * attackers cannot guess a secret byte by byte.
 */
export function constantTimeEquals(a: Uint8Array, b: Uint8Array): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a[i] ^ (b[i] ?? 0);
  return difference === 0;
}
