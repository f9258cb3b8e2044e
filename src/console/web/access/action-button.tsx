import { useQuery } from "@tanstack/react-query";
import { type ComponentProps, useState } from "react";
import { createPortal } from "react-dom";
import { hasOperation } from "../../../admin/access/acl-operations";
import { grantCommand, type Right, rightText } from "../../../admin/access/rights";
import type { PersonalRights } from "../../shapes";
import { ask } from "../ui/api";
import { Copy, Dialog } from "../ui/parts";
import { SIGNED_IN_USER, withOwnPrincipal } from "../ui/signed-in";

/** Renders a button that needs a right on a topic or the cluster. If the person lacks it, the button says so. */
export function ActionButton({ needs, ...props }: ComponentProps<"button"> & { readonly needs: Right }) {
  const [isOpen, setIsOpen] = useState(false);
  const { data: rights } = useQuery({
    queryKey: ["rights", needs.name],
    queryFn: () => ask<PersonalRights>(`/api/rights?topic=${encodeURIComponent(needs.name ?? "")}`),
    enabled: SIGNED_IN_USER !== undefined,
    staleTime: 10_000,
  });
  if (rights === undefined || !lacks(rights, needs)) return <button type="button" {...props} />;
  const title = `Needs ${rightText(needs)}`;
  return (
    <>
      <button type="button" {...props} data-forbidden title={title} onClick={() => setIsOpen(true)} />
      {isOpen
        ? createPortal(
            <Dialog title={title} onClose={() => setIsOpen(false)}>
              <div className="form">
                <p>
                  An administrator can grant it with this command, unless an ACL denies it to you or one of your groups.
                  Then load the page again.
                </p>
                <Copy text={withOwnPrincipal(grantCommand(needs))} />
              </div>
            </Dialog>,
            document.body,
          )
        : null}
    </>
  );
}

function lacks({ cluster, topic }: PersonalRights, { type, operation }: Right): boolean {
  // Delete on the cluster also allows deleting a topic, but brokers do not report it.
  if (operation === "delete" && cluster !== 0) return false;
  const allowed = type === "cluster" ? cluster : topic;
  return allowed !== null && !hasOperation(allowed, operation);
}
