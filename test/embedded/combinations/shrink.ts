/**
 * Returns a shorter list of steps that still fails. Removes runs of steps, from half of the list
 * down to single steps, until no step can be removed or `isOver` returns true. The last step is the
 * one that fails, so it always stays. `failingSteps` returns the steps that ran if the last one
 * failed, and null otherwise.
 */
export async function shrink(
  steps: readonly string[],
  failingSteps: (candidate: readonly string[]) => Promise<readonly string[] | null>,
  isOver: () => boolean,
): Promise<readonly string[]> {
  let shortest = steps;
  for (let size = Math.ceil(steps.length / 2); ; size = Math.ceil(size / 2)) {
    const lengthBefore = shortest.length;
    // Start at the end, because later steps depend on earlier ones.
    for (let end = shortest.length - 1; end > 0; end = Math.min(end - size, shortest.length - 1)) {
      if (isOver()) return shortest;
      shortest = (await failingSteps(shortest.toSpliced(Math.max(end - size, 0), Math.min(size, end)))) ?? shortest;
    }
    if (size === 1 && shortest.length === lengthBefore) return shortest;
  }
}
