/** Returns a choice that the user made earlier, or null if the browser has stored none. */
export function loadPreference(name: string): string | null {
  try {
    return localStorage.getItem(`holdfast.${name}`);
  } catch {
    // The browser throws if storage is disabled.
    return null;
  }
}

export function savePreference(name: string, value: string): void {
  try {
    localStorage.setItem(`holdfast.${name}`, value);
  } catch {
    // Storage is full or disabled, so the choice lasts only until the page is closed.
  }
}
