import { type ReactNode, useState } from "react";

/** Renders a button that copies the result of `text`. Its label then says whether that worked. */
export function CopyButton({ label, text, disabled }: { label: ReactNode; text(): string; disabled?: boolean }) {
  const [result, setResult] = useState<string | null>(null);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text());
      setResult("Copied");
    } catch {
      // Browsers offer the clipboard only on localhost and over HTTPS.
      setResult("The browser does not allow copying");
    }
  };
  return (
    <button type="button" disabled={disabled} onClick={() => void copy()} onBlur={() => setResult(null)}>
      <span aria-live="polite">{result ?? label}</span>
    </button>
  );
}
