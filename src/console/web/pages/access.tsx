import { useQuery } from "@tanstack/react-query";
import { useNavigate, useSearch } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import { onCluster } from "../../../admin/access/rights";
import { describeAcl } from "../../access";
import type { Acl, User } from "../../shapes";
import { hasWords } from "../../sort";
import { aclOptions, RESOURCE_TYPES } from "../access/acl-options";
import { AclTable } from "../access/acl-table";
import { ActionButton } from "../access/action-button";
import { CreateAclDialog } from "../access/create-acl";
import { hasNoAuthorizer, NoAuthorizer } from "../access/no-authorizer";
import { Quotas } from "../access/quotas";
import { refetchInterval } from "../access/refetch-interval";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, Dialog, DialogForm, Empty, ErrorNote, Loading, SearchField } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";

/** Renders the page for managing users, ACLs and quotas. */
export function Page() {
  const { q = "" } = useSearch({ from: "/access" });
  const navigate = useNavigate({ from: "/access" });
  const readOnly = useStatus().data?.readOnly ?? false;
  const [open, setOpen] = useState<"acl" | "user" | Acl | User | null>(null);
  const acls = useQuery({
    queryKey: ["acls"],
    queryFn: () => ask<readonly Acl[]>("/api/acls"),
    retry: false,
    refetchInterval,
  });
  const users = useQuery({
    queryKey: ["users"],
    queryFn: () => ask<readonly User[]>("/api/users"),
    retry: false,
    refetchInterval,
  });
  const shown = useMemo(
    () => (acls.data ?? []).filter((acl) => hasWords([...Object.values(acl), describeAcl(acl)].join(" "), q)),
    [acls.data, q],
  );
  const close = () => setOpen(null);
  const userColumns: readonly Column<User>[] = [
    ...USER_COLUMNS,
    {
      title: "Action",
      cell: (user) => (
        <ActionButton needs={onCluster("alter")} className="quiet" disabled={readOnly} onClick={() => setOpen(user)}>
          Delete<span className="visually-hidden"> {user.user}</span> …
        </ActionButton>
      ),
    },
  ];
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Access</p>
          <h1>Who may do what</h1>
        </div>
        <div className="page-do">
          <SearchField
            value={q}
            onChange={(next) => void navigate({ search: next === "" ? {} : { q: next }, replace: true })}
          />
        </div>
      </header>
      <section className="card" aria-label="Access control lists">
        <header>
          <h2>Access control lists</h2>
          <ActionButton
            needs={onCluster("alter")}
            disabled={readOnly || acls.data === undefined}
            onClick={() => setOpen("acl")}
          >
            Create an entry
          </ActionButton>
        </header>
        {acls.isPending ? <Loading what="access control lists" /> : null}
        {hasNoAuthorizer(acls.error) ? <NoAuthorizer /> : <ErrorNote error={acls.error} />}
        {acls.data === undefined ? null : shown.length === 0 ? (
          <Empty title={acls.data.length === 0 ? "No entries yet" : "No matching entries"} />
        ) : (
          <AclTable acls={shown} readOnly={readOnly} onDelete={setOpen} />
        )}
        {shown.some(({ permission }) => permission === "deny") ? (
          <p className="small muted after-form">
            A denial overrides every entry that allows. No entry applies to super users.
          </p>
        ) : null}
      </section>
      <section className="card" aria-label="Users">
        <header>
          <h2>Users</h2>
          <ActionButton
            needs={onCluster("alter")}
            disabled={readOnly || users.data === undefined}
            onClick={() => setOpen("user")}
          >
            Create a user
          </ActionButton>
        </header>
        <ErrorNote error={users.error} />
        {users.data === undefined ? null : users.data.length === 0 ? (
          <p className="muted">No user logs in with SCRAM.</p>
        ) : (
          <Table label="Users with SCRAM" columns={userColumns} rows={users.data} rowKey={({ user }) => user} />
        )}
      </section>
      <Quotas readOnly={readOnly} />
      {open === "acl" ? <CreateAclDialog onClose={close} /> : null}
      {open === "user" ? <CreateUserDialog users={users.data ?? []} onClose={close} /> : null}
      {open !== null && typeof open === "object" && "operation" in open ? (
        <DeleteAclDialog acl={open} all={acls.data ?? []} onClose={close} />
      ) : null}
      {open !== null && typeof open === "object" && "user" in open ? (
        <DeleteUserDialog user={open.user} onClose={close} />
      ) : null}
    </div>
  );
}

const USER_COLUMNS: readonly Column<User>[] = [
  { title: "User", cell: ({ user }) => user },
  { title: "Mechanisms", cell: ({ mechanisms }) => mechanisms.map(({ mechanism }) => mechanism).join(", ") },
  {
    title: "Iterations",
    isNumber: true,
    isWideOnly: true,
    cell: ({ mechanisms }) => mechanisms.map(({ iterations }) => count(iterations)).join(", "),
  },
];

function DeleteAclDialog({ acl, all, onClose }: { acl: Acl; all: readonly Acl[]; onClose(): void }) {
  const work = useChange((send) => send("/api/acls/delete", acl), onClose);
  const { permission, resourceType } = acl;
  // Without --deny, the command would also delete an entry that denies the same operation.
  const denial = JSON.stringify({ ...acl, permission: "deny" });
  const isAmbiguous = permission === "allow" && all.some((each) => JSON.stringify(each) === denial);
  return (
    <DialogForm title="Delete this entry" action="Delete it" isDanger work={work} onClose={onClose}>
      <p className="acl-sentence">This entry {describeAcl(acl)}. Other entries stay in effect.</p>
      {isAmbiguous || !RESOURCE_TYPES.includes(resourceType) ? null : (
        <Equivalent words={["acl", "delete", ...aclOptions(acl), "--host", acl.host]} />
      )}
    </DialogForm>
  );
}

function CreateUserDialog({ users, onClose }: { users: readonly User[]; onClose(): void }) {
  const [name, setName] = useState("");
  /** The user whose password may be replaced. */
  const [confirmed, setConfirmed] = useState<string | null>(null);
  const replace = confirmed === name;
  const [password, setPassword] = useState("");
  const [mechanism, setMechanism] = useState("SCRAM-SHA-512");
  const work = useChange(
    (send) => send<{ readonly note?: string }>("/api/users", { name, password, mechanism, replace }),
    ({ note }) => {
      if (note === undefined) onClose();
    },
  );
  // The list is refreshed while a new user is being saved.
  const exists = users.some(({ user }) => user === name) && (replace || !work.isPending);
  if (work.data?.note !== undefined)
    return (
      <Dialog title="Saved, but another password remains" onClose={onClose}>
        <p className="note is-amber">{work.data.note}</p>
      </Dialog>
    );
  return (
    <DialogForm
      title="Create a user, or change a password"
      action="Save"
      isDanger={exists}
      isIncomplete={name === "" || password === "" || (exists && !replace)}
      work={work}
      onClose={onClose}
    >
      <label className="field">
        <span>Name</span>
        <input value={name} autoComplete="off" onChange={(event) => setName(event.target.value)} />
      </label>
      <label className="field">
        <span>Password</span>
        <input
          type="password"
          value={password}
          autoComplete="new-password"
          onChange={(event) => setPassword(event.target.value)}
        />
      </label>
      <label className="field">
        <span>Mechanism</span>
        <select value={mechanism} onChange={(event) => setMechanism(event.target.value)}>
          <option>SCRAM-SHA-512</option>
          <option>SCRAM-SHA-256</option>
        </select>
      </label>
      {exists ? (
        <label className="check">
          <input
            type="checkbox"
            checked={replace}
            onChange={(event) => setConfirmed(event.target.checked ? name : null)}
          />
          User {name} exists. Replace its password, so that the current one stops working
        </label>
      ) : null}
      {name === "" ? null : (
        <Equivalent words={["user", "create", name, "--mechanism", mechanism, "--password-stdin"]} />
      )}
    </DialogForm>
  );
}

function DeleteUserDialog({ user, onClose }: { user: string; onClose(): void }) {
  const [typed, setTyped] = useState("");
  const work = useChange((send) => send(`/api/users/${encodeURIComponent(user)}/delete`, { typed }), onClose);
  return (
    <DialogForm
      title={`Delete ${user}`}
      action="Delete it"
      isDanger
      isIncomplete={typed !== user}
      work={work}
      onClose={onClose}
    >
      <p>{user} can no longer log in. Access control entries for this user are kept. Type the name to confirm.</p>
      <label className="field">
        <span>Name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <Equivalent words={["user", "delete", user]} />
    </DialogForm>
  );
}
