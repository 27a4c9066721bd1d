/** A block of code, coloured once its highlighter is loaded. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CodeNode, CodeTree } from '../../model/code-tree.ts';
import { colourCode } from '../../platform/code-colours.ts';

export function CodeBlock({
  text,
  language,
}: {
  readonly text: string;
  readonly language: string;
}): JSX.Element {
  const [tree, setTree] = useState<CodeTree | null>(null);
  useEffect(() => {
    let isShown = true;
    setTree(null);
    if (language !== '') {
      void colourCode(text, language).then((found) => {
        if (isShown) setTree(found);
      });
    }
    return () => {
      isShown = false;
    };
  }, [text, language]);
  return (
    <pre dir="ltr" data-language={language.slice(0, 20) || undefined}>
      <code>{tree === null ? text : tree.children.map(renderNode)}</code>
    </pre>
  );
}

function renderNode(node: CodeNode, key: number): ComponentChildren {
  if (node.type === 'text') return node.value;
  if (node.type !== 'element') return null;
  const { className } = node.properties;
  return (
    <span key={key} class={Array.isArray(className) ? className.join(' ') : ''}>
      {node.children.map(renderNode)}
    </span>
  );
}
