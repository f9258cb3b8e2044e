interface TableProps {
  readonly className: string;
  readonly caption: string;
  readonly columns: readonly string[];
  /** The first cell of each row is its unique heading. */
  readonly rows: readonly (readonly (string | number)[])[];
}

export function Table({ className, caption, columns, rows }: TableProps) {
  return (
    <div className={className}>
      <table>
        <caption>{caption}</caption>
        <thead>
          <tr>
            {columns.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(([heading, ...cells]) => (
            <tr key={heading}>
              <th scope="row">{heading}</th>
              {cells.map((cell, index) => (
                <td key={columns[index + 1]}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
