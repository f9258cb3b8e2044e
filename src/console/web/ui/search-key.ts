import { useNavigate } from "@tanstack/react-router";
import { useEffect } from "react";

/** Moves the focus to the page's search field. Returns whether there is one. */
function focusSearch(): boolean {
  const field = document.querySelector<HTMLInputElement>("main input[type=search]");
  field?.focus();
  field?.select();
  return field !== null;
}

/** Makes / and Ctrl-K open the page's search, or the search for topics if the page has none. */
export function useSearchKey(): void {
  const navigate = useNavigate();
  useEffect(() => {
    const untilRendered = new MutationObserver(() => focusSearch() && untilRendered.disconnect());
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = (event.target as Element).matches("input, textarea, select");
      const isWanted = event.ctrlKey || event.metaKey ? event.key === "k" : event.key === "/" && !isTyping;
      if (!isWanted || document.querySelector(":modal") !== null) return;
      event.preventDefault();
      if (focusSearch()) return;
      untilRendered.observe(document.body, { childList: true, subtree: true });
      void navigate({ to: "/topics", search: {} });
    };
    addEventListener("keydown", onKey);
    return () => {
      removeEventListener("keydown", onKey);
      untilRendered.disconnect();
    };
  }, [navigate]);
}
