import { useQuery } from "@tanstack/react-query";
import type { ConfigEntry } from "../../shapes";
import { ask } from "../ui/api";
import { ConfigList, OWN_SOURCE } from "../ui/config-list";
import { ErrorNote } from "../ui/parts";
import type { Group } from "./group";

/** Lists the configs that apply to a group's type, and any others that are set for it. */
export function GroupConfigs({ group: { group, type }, readOnly }: { group: Group; readOnly: boolean }) {
  const configs = useQuery({
    queryKey: ["group-configs", group],
    queryFn: () => ask<readonly ConfigEntry[]>(`/api/groups/${encodeURIComponent(group)}/configs`),
  });
  const entries = (configs.data ?? []).filter(
    ({ name, source }) => source === OWN_SOURCE.group || name.startsWith(`${type}.`),
  );
  // No config applies to a classic group, so it does not matter if the brokers are too old to have any.
  if (entries.length === 0) return type === "classic" ? null : <ErrorNote error={configs.error} />;
  return (
    <section className="card" aria-label="Configs">
      <ConfigList title="Configs" type="group" name={group} entries={entries} readOnly={readOnly} />
    </section>
  );
}
