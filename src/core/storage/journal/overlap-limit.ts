export const MAX_OVERLAP = 4;

/** Number of syncs whose median decides the next limit. */
const WINDOW = 16;
/** Syncs that take this many times as long as a lone one cost a record more than their earlier start saves. */
const MAX_SLOWDOWN = 1.25;
/** Number of windows, for each sync that may run, after which the search begins again. */
const SEARCH_EVERY = 32;
/** The same for the first search, whose lone syncs may have waited behind those of a start or of new logs. */
const FIRST_SEARCH = 3;

/**
 * Finds out how many syncs of a journal may run at once. A disk that limits its operations, as cloud volumes do, only
 * queues further ones. So a search times lone syncs, and raises the limit until they become slower.
 */
export class OverlapLimit {
  value = 1;
  private readonly durations: number[] = [];
  private loneMs = 0;
  private isRising = true;
  private windows = 0;
  private searchEvery = FIRST_SEARCH;

  onSynced(durationMs: number): void {
    if (this.durations.push(durationMs) < WINDOW) return;
    const medianMs = this.durations.sort((a, b) => a - b)[WINDOW / 2];
    this.durations.length = 0;
    if (this.value === 1) this.loneMs = medianMs;
    if (++this.windows > this.searchEvery * this.value) {
      this.searchEvery = SEARCH_EVERY;
      this.value = 1;
      this.windows = 0;
      this.isRising = true;
    } else if (medianMs > MAX_SLOWDOWN * this.loneMs) {
      this.value--;
      this.isRising = false;
    } else if (this.isRising) this.value = Math.min(this.value + 1, MAX_OVERLAP);
  }
}
