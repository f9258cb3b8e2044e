import { useSyncExternalStore } from "react";

/**
 * Returns whether the window matches a media query. The component re-renders when the result
 * changes.
 */
export function useMedia(query: string): boolean {
  return useSyncExternalStore(
    (listener) => {
      const media = matchMedia(query);
      media.addEventListener("change", listener);
      return () => media.removeEventListener("change", listener);
    },
    () => matchMedia(query).matches,
  );
}
