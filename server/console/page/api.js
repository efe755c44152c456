// Calls the node's actions, and logs in when the node asks for it.
import {$} from './dom.js';

// A duplicated tab copies sessionStorage. The token is stored only during a reload, so that two
// tabs never share an SQL session.
let token = sessionStorage.getItem('token') ?? '';
let pendingLogin = null;
addEventListener('pageshow', () => sessionStorage.removeItem('token'));
addEventListener('pagehide', () => {
  if (!token) return;
  sessionStorage.setItem('token', token);
  post('reset', {}, {keepalive: true}).catch(() => {});
});

// Throws an Error whose `status` is the HTTP status, or undefined if the node did not answer.
async function post(action, fields, options) {
  const response = await fetch(`/console/${action}`, {
    method: 'POST',
    headers: {'Content-Type': 'application/json', 'X-Isochron-Token': token},
    body: JSON.stringify(fields, (name, value) => (name ? String(value) : value)),
    ...options,
  });
  const isJson = response.headers.get('Content-Type') === 'application/json';
  const reply = isJson ? await response.json() : {message: await response.text()};
  if (!response.ok) throw Object.assign(new Error(reply.message), {status: response.status});
  return reply;
}

function askForPassword() {
  const form = $('#login');
  form.hidden = false;
  $('main').hidden = true;
  form.elements.user.focus();
  return new Promise((resolve) => {
    form.onsubmit = async (event) => {
      event.preventDefault();
      $('#login-error').textContent = '';
      try {
        resolve(await post('login', Object.fromEntries(new FormData(form))));
        form.reset();
        form.hidden = true;
      } catch (error) {
        $('#login-error').textContent = error.message;
      }
    };
  });
}

async function logIn() {
  try {
    ({token} = await post('login', {}));
  } catch (error) {
    if (error.status !== 401) throw error;
    ({token} = await askForPassword());
  } finally {
    pendingLogin = null;
  }
}

export async function call(action, fields = {}, timeoutMs = null) {
  for (;;) {
    if (!token) await (pendingLogin ??= logIn());
    const used = token;
    try {
      return await post(action, fields, {signal: timeoutMs && AbortSignal.timeout(timeoutMs)});
    } catch (error) {
      if (error.status !== 401) throw error;
      if (token === used) token = '';
    }
  }
}

export async function logOut() {
  await call('logout');
  token = '';
  sessionStorage.clear();
  location.reload();
}
