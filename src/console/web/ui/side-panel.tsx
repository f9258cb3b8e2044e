import { type ReactNode, useEffect, useEffectEvent, useRef } from "react";
import { useMedia } from "./media";

interface SidePanelProps {
  readonly title: string;
  /** Whether the panel is shown. A closed panel keeps the state of its content. */
  readonly isOpen?: boolean;
  /** Buttons next to the title. */
  readonly tools?: ReactNode;
  readonly children: ReactNode;
  onClose(): void;
}

/**
 * Renders a panel as high as the window. On a wide screen, the page stays usable next to it. On a
 * narrow one, the panel covers the page. The element with `data-autofocus` gets the focus.
 */
export function SidePanel({ title, isOpen = true, tools, children, onClose }: SidePanelProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const isModal = useMedia("(max-width: 1000px)");
  // The browser closes only modal dialogs on Escape.
  const onKeyDown = useEffectEvent(({ key }: KeyboardEvent) => {
    if (key === "Escape" && document.querySelector("dialog:modal") === null) onClose();
  });
  useEffect(() => {
    const panel = dialog.current;
    if (panel === null || !isOpen) return;
    if (isModal) panel.showModal();
    else panel.show();
    panel.querySelector<HTMLElement>("[data-autofocus]")?.focus({ preventScroll: true });
    document.addEventListener("keydown", onKeyDown);
    return () => {
      document.removeEventListener("keydown", onKeyDown);
      panel.close();
    };
  }, [isOpen, isModal]);
  return (
    <dialog ref={dialog} className="side-panel" aria-label={title} onCancel={onClose}>
      <header>
        <h2>{title}</h2>
        {tools}
        <button type="button" onClick={onClose}>
          Close
        </button>
      </header>
      {children}
    </dialog>
  );
}
