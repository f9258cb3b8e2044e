import { createContext, type ReactNode, useContext } from "react";
import { ColumnsContext } from "./columns";

/** Starts a search for a condition; null where there is nothing to search. */
export const FindContext = createContext<((condition: string) => void) | null>(null);

/** Longer values would not fit into the page's URL. */
const MAX_CONDITION_CHARS = 1000;

/** Shows a field, and searches for `condition` on a click. */
export function FindButton({ condition, children }: { condition: string | null; children: ReactNode }) {
  const find = useContext(FindContext);
  if (find === null || condition === null || condition.length > MAX_CONDITION_CHARS) return children;
  return (
    <TextButton title={`Search for ${condition}`} onPress={() => find(condition)}>
      {children}
    </TextButton>
  );
}

/** Shows a field's name, and adds or removes the column `path` on a click. */
export function ColumnButton({ path, children }: { path: string; children: ReactNode }) {
  const columns = useContext(ColumnsContext);
  if (columns === null || path.length > MAX_CONDITION_CHARS) return children;
  return (
    <TextButton
      title={`Show ${path} as a column`}
      isPressed={columns.chosen.includes(path)}
      onPress={() => columns.toggle(path)}
    >
      {children}
    </TextButton>
  );
}

interface TextButtonProps {
  readonly title: string;
  readonly isPressed?: boolean;
  onPress(): void;
  readonly children: ReactNode;
}

/** Renders a button whose text stays selectable, and wraps like text. */
function TextButton({ title, isPressed, onPress, children }: TextButtonProps) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: a button element cannot wrap within a line
    <span
      role="button"
      tabIndex={0}
      className="find"
      title={title}
      aria-pressed={isPressed}
      onClick={() => getSelection()?.isCollapsed !== false && onPress()}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        onPress();
      }}
    >
      {children}
    </span>
  );
}
