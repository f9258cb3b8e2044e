import { qrCode } from "../../story/qr-code";
import { HEADING, REPLAY_TEXT, type Receipt, summarizeReceipt } from "./receipt";

const WIDTH = 560;
const MARGIN = 32;
const ROW = 28;
const TOOTH = 10;
/** Width and height of the QR code that contains the link. */
const QR_SIZE = 320;
/** Pixels per drawing unit. The ratio is above 1 so that the picture stays sharp when enlarged. */
const PIXEL_RATIO = 2;

/**
 * Draws the receipt as a picture, using the colours and fonts of `slip`, the receipt element on the
 * page. `link` is a URL that replays the run, or null if there is none.
 */
export async function drawReceipt(slip: Element, receipt: Receipt, link: string | null): Promise<Blob> {
  const { value, lines, isSame } = receipt;
  const { backgroundColor: paper, color: ink, fontFamily: mono } = getComputedStyle(slip);
  const sans = getComputedStyle(slip.querySelector(".sum") ?? slip).fontFamily;
  const fonts = {
    small: `500 16px ${mono}`,
    bold: `700 16px ${mono}`,
    own: `700 24px ${mono}`,
    sum: `700 32px ${sans}`,
  };
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d");
  if (context === null) throw new Error("This browser cannot draw pictures.");
  context.font = fonts.own;
  const own = wrapText(context, value, WIDTH - 2 * MARGIN);
  // Add a QR code, so that people who see the picture need not type the long link.
  const code = link === null ? null : qrCode(link);
  const codeHeight = code === null ? 0 : ROW + QR_SIZE + ROW;
  const height = 2 * MARGIN + ROW * (lines.length + 2) + own.length * 32 + 60 + TOOTH + codeHeight;
  canvas.width = WIDTH * PIXEL_RATIO;
  canvas.height = height * PIXEL_RATIO;
  context.scale(PIXEL_RATIO, PIXEL_RATIO);

  context.fillStyle = paper;
  context.beginPath();
  context.moveTo(0, 0);
  context.lineTo(WIDTH, 0);
  // Draw the lower edge as if the paper had been torn off.
  for (let x = WIDTH, isLow = false; x >= 0; x -= TOOTH, isLow = !isLow)
    context.lineTo(x, height - (isLow ? 0 : TOOTH));
  context.fill();

  context.fillStyle = ink;
  context.strokeStyle = ink;
  context.textBaseline = "middle";
  let y = MARGIN + ROW / 2;
  const write = (text: string, font: string, align: CanvasTextAlign = "left"): void => {
    context.font = font;
    context.textAlign = align;
    context.fillText(text, align === "left" ? MARGIN : WIDTH - MARGIN, y);
  };
  const rule = (): void => {
    context.lineWidth = 2;
    context.setLineDash([8, 6]);
    context.beginPath();
    context.moveTo(MARGIN, y);
    context.lineTo(WIDTH - MARGIN, y);
    context.stroke();
    y += ROW;
  };
  write(HEADING, fonts.small);
  y += ROW + 6;
  for (const line of own) {
    write(line, fonts.own);
    y += 32;
  }
  rule();
  for (const { name, value } of lines) {
    write(name, fonts.small);
    write(value, fonts.bold, "right");
    y += ROW;
  }
  rule();
  y += 6;
  write(`${isSame ? "✓ " : ""}${summarizeReceipt(receipt)}`, fonts.sum);
  if (code !== null) {
    y += ROW + 12;
    write(REPLAY_TEXT, fonts.small);
    const left = (WIDTH - QR_SIZE) / 2;
    const top = y + ROW;
    context.fillStyle = "#fff";
    context.fillRect(left, top, QR_SIZE, QR_SIZE);
    context.fillStyle = "#000";
    // A QR code needs a margin that is four modules wide.
    const edge = QR_SIZE / (code.length + 8);
    for (const [down, row] of code.entries())
      for (const [right, isDark] of row.entries())
        if (isDark) context.fillRect(left + (right + 4) * edge, top + (down + 4) * edge, edge, edge);
  }
  return new Promise((resolve, reject) => {
    canvas.toBlob(
      (blob) => (blob === null ? reject(new Error("The picture could not be created.")) : resolve(blob)),
      "image/png",
    );
  });
}

/** Breaks text into lines at most `width` pixels wide, between words if possible. */
function wrapText(context: CanvasRenderingContext2D, text: string, width: number): string[] {
  const lines: string[] = [];
  for (const paragraph of text.split("\n")) {
    let line = "";
    for (const word of paragraph.split(/(?<=\s)/)) {
      if (line !== "" && context.measureText((line + word).trimEnd()).width > width) {
        lines.push(line.trimEnd());
        line = "";
      }
      for (const letter of word) {
        if (line !== "" && context.measureText(line + letter).width > width && letter.trim() !== "") {
          lines.push(line);
          line = "";
        }
        line += letter;
      }
    }
    lines.push(line.trimEnd());
  }
  return lines;
}
