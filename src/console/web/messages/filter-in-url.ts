import { useNavigate, useSearch } from "@tanstack/react-router";
import { useEffect, useRef, useState } from "react";
import { backend } from "../ui/backend";
import type { Filter } from "./filter";

/** Delay between the last keystroke and the change of the URL, in ms. */
const TYPING_MS = 400;

export interface FilterInUrl {
  readonly filter: Filter;
  /** Whether the user has requested a search with this filter, rather than only typed it. */
  readonly isSubmitted: boolean;
  setFilter(filter: Filter): void;
  /** Requests a search, together with other changes to the URL. */
  submit(change: object): void;
}

/** Keeps the filter and the search in the page's URL, so that a link, a reload or Back finds the same records. */
export function useFilterInUrl(): FilterInUrl {
  const navigate = useNavigate({ from: "/topics" });
  const search = useSearch({ from: "/topics" });
  const mode = search.mode === "javascript" && !backend.isInPage ? "javascript" : "contains";
  const text = search.q ?? "";
  const [filter, setFilter] = useState<Filter>({ mode, text });
  /** The filter that the URL is known to have. Any other one comes from Back, Forward or a link. */
  const written = useRef(filter);
  useEffect(() => {
    if (written.current.mode === mode && written.current.text === text) return;
    written.current = { mode, text };
    setFilter(written.current);
  }, [mode, text]);
  const isKept = filter.mode === mode && filter.text === text;
  const isSearching = search.search !== undefined;
  useEffect(() => {
    if (isKept) return;
    const timer = setTimeout(() => {
      written.current = filter;
      // A search keeps its entry in the history.
      const replace = !isSearching;
      void navigate({
        search: (old) => ({ ...old, ...toSearch(filter), search: undefined }),
        replace,
        resetScroll: false,
      });
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [isKept, isSearching, filter, navigate]);
  const hasText = filter.text.trim() !== "";
  return {
    filter,
    isSubmitted: isKept && isSearching && hasText,
    setFilter,
    submit(change) {
      written.current = filter;
      const request = { ...toSearch(filter), search: hasText ? "all" : undefined };
      void navigate({ search: (old) => ({ ...old, ...change, ...request }), resetScroll: false });
    },
  };
}

function toSearch({ mode, text }: Filter): { q: string | undefined; mode: string | undefined } {
  return { q: text === "" ? undefined : text, mode: mode === "javascript" ? mode : undefined };
}
