/** Replaces a part of the field's text as if it had been typed: undo works, and `input` fires. There is no other way that keeps the undo. */
export function replaceText(field: HTMLTextAreaElement, from: number, to: number, text: string): void {
  field.focus();
  field.setSelectionRange(from, to);
  document.execCommand('insertText', false, text);
}
