import { useState } from "react";
import { type AclPreset, presetGrants } from "../../../admin/access/acl-presets";
import { resourceMistake } from "../../../admin/access/mistakes";
import type { Acl } from "../../shapes";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { Dialog, DialogForm, FieldError, findFieldError } from "../ui/parts";
import { aclOptions, presetOptions, RESOURCE_TYPES } from "./acl-options";
import { AclResource } from "./acl-table";

const OPERATIONS = [
  "all",
  "read",
  "write",
  "create",
  "delete",
  "alter",
  "describe",
  "describe-configs",
  "alter-configs",
];

/** The resource that each preset has besides its topic. */
const SECOND_RESOURCE = {
  producer: { type: "transactional-id", label: "Transactional id (optional)" },
  consumer: { type: "group", label: "Group" },
} as const;

interface CreateAclDialogProps {
  /** Resource and operation that the form initially shows. */
  readonly initial?: Partial<Pick<Acl, "resourceType" | "resourceName" | "operation">>;
  onClose(): void;
}

/** Renders a dialog for creating an ACL, or all those that a producer or consumer needs. */
export function CreateAclDialog({ initial = {}, onClose }: CreateAclDialogProps) {
  const [principal, setPrincipal] = useState("User:");
  const [permission, setPermission] = useState("allow");
  const [operation, setOperation] = useState(initial.operation ?? "read");
  const [resourceType, setResourceType] = useState(initial.resourceType ?? "topic");
  const [name, setName] = useState(initial.resourceName ?? "");
  const [preset, setPreset] = useState<AclPreset | null>(null);
  /** The names of a preset's resources, by type. */
  const [names, setNames] = useState<Readonly<Record<string, string>>>({});
  const [patternType, setPatternType] = useState("literal");
  const resourceName = resourceType === "cluster" ? "kafka-cluster" : name;
  const acl = { principal, permission, operation, resourceType, resourceName, patternType, host: "*" };
  const grants = preset === null ? [] : presetGrants(preset, names);
  const entries = preset === null ? [acl] : grants.map((grant) => ({ ...acl, ...grant, permission: "allow" }));
  // The server would refuse only the faulty entry of a preset, after it has created the earlier ones.
  const mistakes = [...new Set(entries.flatMap((each) => resourceMistake(each) ?? []))];
  const work = useChange(
    async (send) => {
      let created: { readonly note?: string } = {};
      for (const each of entries) created = await send("/api/acls", each);
      return created;
    },
    ({ note }) => {
      if (note === undefined) onClose();
    },
  );
  if (work.data?.note !== undefined)
    return (
      <Dialog title="Created, but without effect" onClose={onClose}>
        <p className="note is-amber">{work.data.note}</p>
      </Dialog>
    );
  const select = (label: string, value: string, values: readonly string[], onChange: (value: string) => void) => (
    <label className="field">
      <span>{label}</span>
      <select value={value} onChange={(event) => onChange(event.target.value)}>
        {values.map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
    </label>
  );
  const choosePreset = (value: string): void => {
    if (preset === null && name !== "") setNames({ ...names, [resourceType]: name });
    setPreset(value === "producer" || value === "consumer" ? value : null);
  };
  const nameField = ({ type, label }: { type: string; label: string }) => (
    <label className="field">
      <span>{label}</span>
      <input value={names[type] ?? ""} onChange={(event) => setNames({ ...names, [type]: event.target.value })} />
    </label>
  );
  return (
    <DialogForm
      title="Create an entry"
      action="Create"
      isIncomplete={
        mistakes.length > 0 ||
        (preset === null ? resourceName === "" : !names.topic || (preset === "consumer" && !names.group))
      }
      fields={["principal"]}
      work={work}
      onClose={onClose}
    >
      <div className="field-row">
        <label className="field">
          <span>Principal</span>
          <input
            value={principal}
            aria-describedby="principal-error"
            onChange={(event) => setPrincipal(event.target.value)}
          />
          <FieldError id="principal-error" error={findFieldError(work.error, "principal")} />
        </label>
        {select("Preset", preset ?? "none", ["none", "producer", "consumer"], choosePreset)}
      </div>
      {preset === null ? (
        <>
          <div className="field-row">
            {select("Permission", permission, ["allow", "deny"], setPermission)}
            {select("Operation", operation, OPERATIONS, setOperation)}
          </div>
          <div className="field-row">
            {select("Resource", resourceType, RESOURCE_TYPES, setResourceType)}
            {resourceType === "cluster" ? null : (
              <label className="field">
                <span>Name, or * for all</span>
                <input value={name} onChange={(event) => setName(event.target.value)} />
              </label>
            )}
            {resourceType === "cluster"
              ? null
              : select("Name is", patternType, ["literal", "prefixed"], setPatternType)}
          </div>
          <Equivalent words={["acl", "create", ...aclOptions(acl)]} />
        </>
      ) : (
        <>
          <div className="field-row">
            {nameField({ type: "topic", label: "Topic" })}
            {nameField(SECOND_RESOURCE[preset])}
            {select("Names are", patternType, ["literal", "prefixed"], setPatternType)}
          </div>
          <ul className="plans" aria-label="Entries">
            {grants.map((each) => (
              <li key={`${each.resourceType} ${each.operation}`}>
                <b>Allow {each.operation}</b> on <AclResource acl={{ ...each, patternType }} />
              </li>
            ))}
          </ul>
          <Equivalent words={["acl", "create", `--${preset}`, ...presetOptions(grants, acl)]} />
        </>
      )}
      {mistakes.map((mistake) => (
        <p key={mistake} className="note is-amber" role="alert">
          {mistake}
        </p>
      ))}
    </DialogForm>
  );
}
