// SPDX-License-Identifier: BSD-3-Clause
// Views return virtual DOM nodes. `show` applies only the differences to the document, which preserves focus and selection.
// Strings only ever become text nodes and values of attributes.

const svgTags = new Set(['svg', 'g', 'path', 'line', 'circle', 'rect', 'text']);

/** @type {WeakMap<Node, VNode>} */
const vnodes = new WeakMap();

/** @param {Content} content @returns {(VNode | string)[]} */
function flatten(content) {
  if (Array.isArray(content)) return content.flatMap(flatten);
  if (content === false || content === null || content === undefined || content === '') return [];
  return [typeof content === 'number' ? String(content) : content];
}

/**
 * @param {string} name A tag name, optionally followed by classes, as in `div.tools`.
 * @param {Record<string, unknown>} attributes May include `key`, event handlers such as `onclick`, and CSS properties such as `--share`.
 * @param {Content[]} children
 * @returns {VNode}
 */
export function h(name, attributes, ...children) {
  const [tag, ...classes] = name.split('.');
  return {tag, attributes: {...attributes, class: [...classes, attributes.class].filter(Boolean).join(' ') || null}, children: flatten(children)};
}

/** @param {HTMLElement | SVGElement} element @param {string} name @param {unknown} value */
function set(element, name, value) {
  if (name === 'key') return;
  if (name.startsWith('on') || name === 'value' || name === 'checked') Reflect.set(element, name, value ?? null);
  else if (name.startsWith('--')) element.style.setProperty(name, String(value ?? ''));
  else if (value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, String(value));
}

/** @param {VNode | string | undefined} vnode */
const kindOf = vnode => typeof vnode === 'object' ? `${vnode.tag} ${vnode.attributes.key ?? ''}` : '';

/** @param {VNode | string} vnode @returns {ChildNode} */
function createNode(vnode) {
  if (typeof vnode === 'string') return new Text();
  return svgTags.has(vnode.tag) ? document.createElementNS('http://www.w3.org/2000/svg', vnode.tag) : document.createElement(vnode.tag);
}

/** @param {ChildNode} node @param {VNode | string} vnode */
function update(node, vnode) {
  if (typeof vnode === 'string') {
    if (node.nodeValue !== vnode) node.nodeValue = vnode;
    return;
  }
  const element = /** @type {HTMLElement} */ (node), before = vnodes.get(node)?.attributes ?? {};
  for (const name in {...before, ...vnode.attributes})
    if (before[name] !== vnode.attributes[name]) set(element, name, vnode.attributes[name]);
  vnodes.set(node, vnode);
  show(element, vnode.children);
}

/** @param {Element} parent @param {Content} content */
export function show(parent, content) {
  /** @type {Map<string, ChildNode[]>} */
  const reusable = new Map();
  for (const node of parent.childNodes) {
    const kind = kindOf(vnodes.get(node));
    if (!reusable.has(kind)) reusable.set(kind, []);
    reusable.get(kind)?.push(node);
  }
  const wanted = flatten(content), nodes = wanted.map(vnode => reusable.get(kindOf(vnode))?.shift() ?? createNode(vnode));
  for (const unused of reusable.values()) for (const node of unused) node.remove();
  let next = parent.firstChild;
  nodes.forEach((node, index) => {
    update(node, wanted[index]);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  });
}
