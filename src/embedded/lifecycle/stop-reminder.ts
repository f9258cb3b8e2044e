import { clearTimeout, setTimeout } from "../../runtime/time/real-time.ts";

const REMINDER_MS = 10_000;

/**
 * Tells a person at a terminal why a script does not end. Test runners report that themselves.
 * Returns a function that cancels the reminder.
 */
export function remindToStop(brokers: string): () => void {
  if (!process.stderr.isTTY || process.env.NODE_ENV === "test") return () => undefined;
  const text = `holdfast: the cluster at ${brokers} keeps this program running until it calls \`await cluster.stop()\`.\n`;
  const timer = setTimeout(() => process.stderr.write(text), REMINDER_MS).unref();
  return () => clearTimeout(timer);
}
