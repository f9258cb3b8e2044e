let isRepeatedClick = false;
let isKeyHeld = false;

addEventListener(
  "click",
  ({ detail }) => {
    // A click that comes from a key has no count.
    if (detail === 0) return;
    isKeyHeld = false;
    isRepeatedClick = detail > 1;
    // The click submits its form after its listeners have run, but within the same task.
    setTimeout(() => {
      isRepeatedClick = false;
    });
  },
  true,
);
for (const type of ["keydown", "keyup"] as const)
  addEventListener(
    type,
    ({ repeat }) => {
      isKeyHeld = repeat;
    },
    true,
  );

/**
 * Returns whether the event that is being handled comes from the second click of a double click, or from a key that is
 * held down. By then, the first change may be over, or another button may have taken the place of the first.
 */
export function isRepeatedInput(): boolean {
  return isRepeatedClick || isKeyHeld;
}
