import { useState } from "react";
import { useChange } from "../ui/change";
import { DialogForm } from "../ui/parts";
import { leaveFor, SIGNED_IN_USER } from "../ui/signed-in";

/** Shows the person's name, which leads to signing out. */
export function SignOut() {
  const [isOpen, setIsOpen] = useState(false);
  const work = useChange((send) => leaveFor(send<{ next: string }>("/api/sign-out", {}).then(({ next }) => next)));
  if (SIGNED_IN_USER === undefined) return null;
  const title = `Signed in as ${SIGNED_IN_USER}`;
  return (
    <>
      <button type="button" className="person" aria-label={title} title={title} onClick={() => setIsOpen(true)}>
        {SIGNED_IN_USER}
      </button>
      {isOpen ? (
        <DialogForm title={title} action="Sign out" work={work} onClose={() => setIsOpen(false)}>
          <p>You see and do what the brokers allow you. Signing out also ends your sessions in other browsers.</p>
        </DialogForm>
      ) : null}
    </>
  );
}
