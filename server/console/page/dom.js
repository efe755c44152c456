// Builds and updates elements. Strings always become text nodes, so no data can become markup.

const SVG_TAGS = new Set(['svg', 'polyline', 'polygon', 'path']);
const HANDLERS = ['onclick', 'oninput', 'onpointermove'];

export const $ = (selector) => document.querySelector(selector);

const nodesOf = (children) => children.flat(Infinity)
  .filter((child) => child !== null && child !== undefined && child !== false)
  .map((child) => (child instanceof Node ? child : document.createTextNode(child)));

function setAttribute(element, name, value) {
  // The content security policy allows styles only through the object model.
  if (name === 'style') element.style.cssText = value;
  else if (HANDLERS.includes(name)) element[name] = value;
  else if (value !== false) element.setAttribute(name, value);
}

// Creates an element: h('a.good', {href: '/'}, 'text'). The attributes are optional.
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag || 'div');
  element.classList.add(...classes.filter(Boolean));
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) setAttribute(element, name, value);
  element.append(...nodesOf(children));
  return element;
}

function update(old, wanted) {
  if (old instanceof Text) {
    if (old.data !== wanted.data) old.data = wanted.data;
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!wanted.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of wanted.attributes) {
    if (old.getAttribute(name) !== value) setAttribute(old, name, value);
  }
  for (const name of HANDLERS) old[name] = wanted[name];
  render(old, ...wanted.childNodes);
}

// Gives `parent` these children. Elements with the same tag and data-key are updated in place,
// which keeps the focus and the selection, and lets CSS animate the change.
export function render(parent, ...children) {
  const identity = (node) => `${node.nodeName} ${node.dataset?.key}`;
  const unused = Map.groupBy(parent.childNodes, identity);
  const nodes = nodesOf(children).map((wanted) => {
    const old = unused.get(identity(wanted))?.shift();
    if (old) update(old, wanted);
    return old ?? wanted;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  nodes.forEach((node, i) => {
    if (parent.childNodes[i] !== node) parent.insertBefore(node, parent.childNodes[i] ?? null);
  });
}
