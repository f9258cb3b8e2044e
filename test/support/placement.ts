import type { Holdfast } from "../../src/index.ts";

/** Describes the leaders of the topics "orders:3" and "invoices", and the coordinators of ids that change with each call. */
export async function layoutOf(cluster: Holdfast, prefix = ""): Promise<string> {
  const brokers = await Promise.all([
    ...[0, 1, 2].map((partition) => cluster.leader(`${prefix}orders`, partition)),
    cluster.leader(`${prefix}invoices`),
    cluster.coordinator({ group: `group-${Math.random()}` }),
    cluster.coordinator({ transactionalId: `id-${Math.random()}` }),
  ]);
  return brokers.map(({ id }) => id).join();
}
