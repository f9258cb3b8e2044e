/**
 * A running hash of all events. Two runs of one seed must end with the same hash; otherwise the
 * core is not deterministic.
 */
export class TraceHash {
  private firstHalf: number = 0x811c9dc5;
  private secondHalf: number = 0x9e3779b9;
  count = 0;

  mix(value: number): void {
    const low = value | 0;
    this.firstHalf = Math.imul(this.firstHalf ^ low, 0x01000193);
    this.firstHalf ^= this.firstHalf >>> 15;
    this.secondHalf = Math.imul(this.secondHalf ^ (low + this.firstHalf), 0x85ebca6b);
    this.secondHalf ^= this.secondHalf >>> 13;
    this.count++;
  }

  mixText(text: string): void {
    for (let i = 0; i < text.length; i++) this.mix(text.charCodeAt(i));
  }

  hex(): string {
    return (this.firstHalf >>> 0).toString(16).padStart(8, "0") + (this.secondHalf >>> 0).toString(16).padStart(8, "0");
  }
}
