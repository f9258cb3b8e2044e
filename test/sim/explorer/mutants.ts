import { parseAst } from "vite";

/** A module in which one condition has no effect. */
export interface Mutant {
  readonly name: string;
  readonly source: string;
}

/** The parts of an ESTree node that the mutations use. */
interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly id?: { readonly name?: string } | null;
  readonly arguments?: readonly SyntaxNode[];
}

const COMPARISON = /^([<>]=?|[=!]==)$/;

/** Yields the mutants of those top-level declarations in a module without types whose names match. */
export function* mutantsOf(source: string, names: RegExp): Iterable<Mutant> {
  const textOf = ({ start, end }: SyntaxNode): string => source.slice(start, end);

  function replacementsOf(node: SyntaxNode, parent: SyntaxNode, field: string): string[] {
    if (node.type === "LogicalExpression") return [];
    if (parent.operator === "&&") return ["true"];
    if (parent.operator === "||") return ["false"];
    if (field === "test" || COMPARISON.test(node.operator ?? "")) return ["true", "false"];
    return node.arguments?.length === 2 && /^Math\.m(in|ax)\(/.test(textOf(node)) ? node.arguments.map(textOf) : [];
  }

  function* visit(parent: SyntaxNode, declaration: string | undefined): Iterable<Mutant> {
    if (declaration !== undefined && !names.test(declaration)) return;
    for (const [field, value] of Object.entries(parent)) {
      for (const node of [value].flat().filter(isNode)) {
        for (const text of replacementsOf(node, parent, field)) {
          const name = `${declaration}: ${textOf(node).replace(/\s+/g, " ")} → ${text}`;
          yield { name, source: `${source.slice(0, node.start)}(${text})${source.slice(node.end)}` };
        }
        yield* visit(node, declaration ?? node.id?.name);
      }
    }
  }

  yield* visit(parseAst(source), undefined);
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === "object" && value !== null && "type" in value;
}
