import { useVirtualizer } from "@tanstack/react-virtual";
import { type ReactNode, useEffect, useMemo, useRef } from "react";
import { nextSort, type Sort, sortRows } from "../../sort";

export interface Column<T> {
  readonly title: string;
  cell(row: T): ReactNode;
  readonly className?: string | ((row: T) => string);
  /** Whether the column contains numbers, which are right-aligned. */
  readonly isNumber?: boolean;
  /** Whether the column is hidden on a phone. */
  readonly isWideOnly?: boolean;
  /** Returns the value by which a row is sorted. Null sorts last in both directions. */
  sortKey?(row: T): string | number | null;
}

interface Sections<T> {
  /** Returns the name of a row's section. */
  of(row: T): string;
  heading(name: string): ReactNode;
}

/** A row, or the heading of a section. */
type Line<T> = { readonly row: T } | { readonly section: string };

function toLines<T>(rows: readonly T[], sections: Sections<T> | undefined): Line<T>[] {
  return rows.flatMap((row, at): Line<T>[] =>
    sections === undefined || (at > 0 && sections.of(rows[at - 1]) === sections.of(row))
      ? [{ row }]
      : [{ section: sections.of(row) }, { row }],
  );
}

interface TableProps<T> {
  readonly label: string;
  readonly columns: readonly Column<T>[];
  readonly rows: readonly T[];
  /**
   * Whether each row becomes a card with labelled cells on a phone. This suits tables in which
   * every column matters.
   */
  readonly isStacked?: boolean;
  /** Whether even a long table is rendered in full. With rows of several lines, the End key would miss the last. */
  readonly hasTallRows?: boolean;
  rowKey(row: T): string | number;
  /** Returns additional attributes for a row's element. */
  rowProps?(row: T): Record<`data-${string}`, string | number>;
  /**
   * Title of the sorted column, with a leading `-` for descending order; undefined for the original
   * order.
   */
  readonly sort?: Sort;
  onSort?(sort: Sort): void;
  /** Divides the rows into sections with headings. The rows of a section must be adjacent. */
  readonly sections?: Sections<T>;
  /** Called after each render with the rows that are currently in the DOM. */
  onVisible?(rows: readonly T[]): void;
}

/**
 * Maximum number of rows for which a table is rendered in full. Longer tables render only the
 * visible rows, so that they scroll as fast as short tables.
 */
const MAX_FULL_TABLE_ROWS = 120;
const ROW_PX = 40;

/**
 * Renders a native table. In a long table, the rows scroll while the header stays in place.
 *
 * It needs no table library, because tables are sorted by one column at most, and none is grouped.
 */
export function Table<T>(props: TableProps<T>) {
  const { label, columns, rows: given, isStacked, rowKey, rowProps, sections, sort, onSort, onVisible } = props;
  const rows = useMemo(() => {
    const column = columns.find(({ title }) => title.toLowerCase() === sort?.replace(/^-/, ""));
    return column?.sortKey === undefined ? given : sortRows(given, column.sortKey, sort?.startsWith("-") ?? false);
  }, [columns, given, sort]);
  const lines = useMemo(() => toLines(rows, sections), [rows, sections]);
  const scroller = useRef<HTMLElement>(null);
  const isWindowed = lines.length > MAX_FULL_TABLE_ROWS && !props.hasTallRows;
  const className = isStacked ? "scroll tall stacked" : "scroll tall";
  const window = useVirtualizer({
    count: isWindowed ? lines.length : 0,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_PX,
    overscan: 10,
    initialRect: { width: 0, height: 600 },
  });
  const items = window.getVirtualItems();
  const before = items[0]?.start ?? 0;
  const after = window.getTotalSize() - (items.at(-1)?.end ?? 0);
  const shown = isWindowed ? items.map(({ index }) => index) : lines.map((_, index) => index);
  useEffect(() =>
    onVisible?.(shown.flatMap((index) => lines[index] ?? []).flatMap((line) => ("row" in line ? [line.row] : []))),
  );
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll it with the arrow keys
    <section ref={scroller} className={className} aria-label={label} tabIndex={0}>
      <table aria-rowcount={isWindowed ? lines.length + 1 : undefined}>
        <thead>
          <tr>
            {columns.map(({ title, isWideOnly, isNumber, sortKey }) => {
              const order = ariaSort(title, sort);
              return (
                <th
                  scope="col"
                  key={title}
                  className={joinClasses(isWideOnly && WIDE_ONLY, isNumber && NUMBER)}
                  aria-sort={order}
                >
                  {sortKey === undefined || onSort === undefined ? (
                    title
                  ) : (
                    <button
                      type="button"
                      className="sort"
                      onClick={() => onSort(nextSort(sort, title.toLowerCase(), isNumber === true))}
                    >
                      {title}
                      <span aria-hidden="true">{order === undefined ? "↕" : order === "ascending" ? "↑" : "↓"}</span>
                    </button>
                  )}
                </th>
              );
            })}
          </tr>
        </thead>
        <tbody>
          {before > 0 ? <Spacer height={before} columns={columns.length} /> : null}
          {shown.map((index) => {
            const line = lines[index];
            const place = {
              "data-index": index,
              "aria-rowindex": isWindowed ? index + 2 : undefined,
              ref: isWindowed ? window.measureElement : undefined,
            };
            if ("section" in line)
              return (
                <tr key={`section ${line.section}`} className="section" {...place}>
                  <th scope="colgroup" colSpan={columns.length}>
                    {sections?.heading(line.section)}
                  </th>
                </tr>
              );
            const { row } = line;
            return (
              <tr key={rowKey(row)} {...place} {...rowProps?.(row)}>
                {columns.map((column) => (
                  <td
                    key={column.title}
                    className={cellClass(column, row)}
                    data-title={isStacked ? column.title : undefined}
                  >
                    {column.cell(row)}
                  </td>
                ))}
              </tr>
            );
          })}
          {isWindowed && after > 0 ? <Spacer height={after} columns={columns.length} /> : null}
        </tbody>
      </table>
    </section>
  );
}

function ariaSort(title: string, sort: Sort): "ascending" | "descending" | undefined {
  if (sort === undefined || sort.replace(/^-/, "") !== title.toLowerCase()) return undefined;
  return sort.startsWith("-") ? "descending" : "ascending";
}

const WIDE_ONLY = "is-wide-only";

const NUMBER = "number";

function cellClass<T>({ className, isWideOnly, isNumber }: Column<T>, row: T): string | undefined {
  const own = typeof className === "function" ? className(row) : className;
  return joinClasses(isWideOnly && WIDE_ONLY, isNumber && NUMBER, own);
}

function joinClasses(...classes: readonly (string | false | undefined)[]): string | undefined {
  return classes.filter(Boolean).join(" ") || undefined;
}

/** Fills the space of the rows that are scrolled out of view. */
export function Spacer({ height, columns }: { height: number; columns: number }) {
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: nothing in it can be focused
    <tr aria-hidden="true" className="space">
      <td colSpan={columns} style={{ height }} />
    </tr>
  );
}
