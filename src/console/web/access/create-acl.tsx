import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import type { Acl } from "../../shapes";
import { command } from "../ui/api";
import { Equivalent } from "../ui/equivalent";
import { DialogForm, FieldError, findFieldError } from "../ui/parts";
import { aclOptions, RESOURCE_TYPES } from "./acl-options";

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

interface CreateAclDialogProps {
  /** Resource and operation that the form initially shows. */
  readonly initial?: Partial<Pick<Acl, "resourceType" | "resourceName" | "operation">>;
  onClose(): void;
}

/** Renders a dialog for creating an ACL. */
export function CreateAclDialog({ initial = {}, onClose }: CreateAclDialogProps) {
  const client = useQueryClient();
  const [principal, setPrincipal] = useState("User:");
  const [permission, setPermission] = useState("allow");
  const [operation, setOperation] = useState(initial.operation ?? "read");
  const [resourceType, setResourceType] = useState(initial.resourceType ?? "topic");
  const [name, setName] = useState(initial.resourceName ?? "");
  const [patternType, setPatternType] = useState("literal");
  const resourceName = resourceType === "cluster" ? "kafka-cluster" : name;
  const acl = { principal, permission, operation, resourceType, resourceName, patternType, host: "*" };
  const work = useMutation({
    mutationFn: () => command("/api/acls", acl),
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["acls"] });
      await client.invalidateQueries({ queryKey: ["resource-access"] });
      onClose();
    },
  });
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
  return (
    <DialogForm
      title="Create an entry"
      action="Create"
      isIncomplete={resourceName === ""}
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
        {resourceType === "cluster" ? null : select("Name is", patternType, ["literal", "prefixed"], setPatternType)}
      </div>
      <Equivalent words={["acl", "create", ...aclOptions(acl)]} />
    </DialogForm>
  );
}
