// SPDX-License-Identifier: BSD-3-Clause
// Views return shapes, and `show` changes the document as little as it takes, so focus and selection stay.
// Strings only ever become text nodes and values of attributes.

const svgTags = new Set(['svg', 'g', 'path', 'line', 'circle', 'rect', 'text']);

/** @type {WeakMap<Node, Shape>} */
const shapes = new WeakMap();

/** @param {Content} content @returns {(Shape | string)[]} */
function flat(content) {
  if (Array.isArray(content)) return content.flatMap(flat);
  if (content === false || content === null || content === undefined || content === '') return [];
  return [typeof content === 'number' ? String(content) : content];
}

/**
 * @param {string} name a tag, with classes behind dots
 * @param {Record<string, unknown>} attributes also `key`, handlers as `onclick`, and properties of CSS as `--share`
 * @param {Content[]} children
 * @returns {Shape}
 */
export function h(name, attributes, ...children) {
  const [tag, ...classes] = name.split('.');
  return {tag, attributes: {...attributes, class: [...classes, attributes.class].filter(Boolean).join(' ') || null}, children: flat(children)};
}

/** @param {HTMLElement | SVGElement} element @param {string} name @param {unknown} value */
function set(element, name, value) {
  if (name === 'key') return;
  if (name.startsWith('on') || name === 'value' || name === 'checked') Reflect.set(element, name, value ?? null);
  else if (name.startsWith('--')) element.style.setProperty(name, String(value ?? ''));
  else if (value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, String(value));
}

/** @param {Shape | string | undefined} shape */
const kindOf = shape => typeof shape === 'object' ? `${shape.tag} ${shape.attributes.key ?? ''}` : '';

/** @param {Shape | string} shape @returns {ChildNode} */
function make(shape) {
  if (typeof shape === 'string') return new Text();
  return svgTags.has(shape.tag) ? document.createElementNS('http://www.w3.org/2000/svg', shape.tag) : document.createElement(shape.tag);
}

/** @param {ChildNode} node @param {Shape | string} shape */
function update(node, shape) {
  if (typeof shape === 'string') {
    if (node.nodeValue !== shape) node.nodeValue = shape;
    return;
  }
  const element = /** @type {HTMLElement} */ (node), before = shapes.get(node)?.attributes ?? {};
  for (const name in {...before, ...shape.attributes})
    if (before[name] !== shape.attributes[name]) set(element, name, shape.attributes[name]);
  shapes.set(node, shape);
  show(element, shape.children);
}

/** @param {Element} parent @param {Content} content */
export function show(parent, content) {
  /** @type {Map<string, ChildNode[]>} */
  const spare = new Map();
  for (const node of parent.childNodes) {
    const kind = kindOf(shapes.get(node));
    spare.get(kind)?.push(node) ?? spare.set(kind, [node]);
  }
  const wanted = flat(content), nodes = wanted.map(shape => spare.get(kindOf(shape))?.shift() ?? make(shape));
  for (const left of spare.values()) for (const node of left) node.remove();
  let next = parent.firstChild;
  nodes.forEach((node, at) => {
    update(node, wanted[at]);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  });
}
