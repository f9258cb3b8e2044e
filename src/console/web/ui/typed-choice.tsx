import { useId, useMemo, useState } from "react";
import { hasWords } from "../../sort";

/**
 * Maximum number of entries in a native list. Rendering thousands of entries would freeze the page,
 * and nobody would scroll through them.
 */
export const MAX_LISTED = 300;
const MAX_SUGGESTED = 50;

interface TypedChoiceProps {
  readonly label: string;
  readonly value: string;
  readonly names: readonly string[];
  onChange(name: string): void;
}

/** Renders a field in which the user chooses one of many names by typing part of it. */
export function TypedChoice({ label, value, names, onChange }: TypedChoiceProps) {
  const id = useId();
  /** Text that the user is typing; null if the field shows the chosen name. */
  const [typed, setTyped] = useState<string | null>(null);
  const suggested = useMemo(() => (typed === null ? [] : findSuggestions(names, typed)), [names, typed]);
  const choose = (text: string): void => {
    if (!names.includes(text)) return;
    setTyped(null);
    if (text !== value) onChange(text);
  };
  return (
    <label className="field">
      <span>{label}</span>
      <input
        list={id}
        value={typed ?? value}
        placeholder="Type to search"
        autoComplete="off"
        spellCheck={false}
        onChange={({ target, nativeEvent }) => {
          setTyped(target.value);
          // Choosing a suggestion replaces the whole text and takes effect immediately. A typed
          // name may be a prefix of a longer one, so it takes effect only on Enter or when the
          // field loses focus.
          if ((nativeEvent as InputEvent).inputType === "insertReplacementText") choose(target.value);
        }}
        onKeyDown={(event) => {
          if (event.key !== "Enter") return;
          event.preventDefault();
          choose(typed ?? value);
        }}
        onBlur={() => {
          choose(typed ?? value);
          setTyped(null);
        }}
      />
      <datalist id={id}>
        {suggested.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </label>
  );
}

/** Returns the first names that contain the text. */
function findSuggestions(names: readonly string[], text: string): string[] {
  const found: string[] = [];
  for (const name of names) {
    if (hasWords(name, text)) found.push(name);
    if (found.length === MAX_SUGGESTED) break;
  }
  return found;
}
