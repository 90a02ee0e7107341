"""Python's HTTP clients; README.md says what they do."""
import asyncio, sys
from urllib.parse import urlencode

FORM = {'Content-Type': 'application/x-www-form-urlencoded'}


def with_urllib(method, url, form):
    from urllib import error, request
    try:
        response = request.urlopen(request.Request(url, urlencode(form).encode() if form else None, method=method))
    except error.HTTPError as rejection:
        response = rejection
    return response.status, response.read()


def with_http_client(method, url, form):
    from http.client import HTTPConnection
    host, _, path = url.removeprefix('http://').partition('/')
    connection = HTTPConnection(host)
    connection.request(method, '/' + path, urlencode(form) if form else None, FORM if form else {})
    response = connection.getresponse()
    return response.status, response.read()


def with_requests(method, url, form):
    global session
    import requests
    session = globals().get('session') or requests.Session()
    response = session.request(method, url, data=form)
    # Read .text, as most users do: it depends on the declared charset.
    return response.status_code, response.text.encode()


def with_httpx(method, url, form):
    global session
    import httpx
    session = globals().get('session') or httpx.Client()
    response = session.request(method, url, data=form)
    return response.status_code, response.text.encode()


def with_urllib3(method, url, form):
    global session
    import urllib3
    session = globals().get('session') or urllib3.PoolManager()
    response = session.request(method, url, fields=form)  # multipart
    return response.status, response.data


def with_aiohttp(method, url, form):
    import aiohttp

    async def send():
        async with aiohttp.ClientSession() as session, session.request(method, url, data=form) as response:
            return response.status, (await response.text()).encode()
    return asyncio.run(send())


def with_pycurl(method, url, form):
    import io, pycurl
    body, curl = io.BytesIO(), pycurl.Curl()
    curl.setopt(pycurl.URL, url)
    curl.setopt(pycurl.WRITEDATA, body)
    if form:
        curl.setopt(pycurl.POSTFIELDS, urlencode(form))
    curl.perform()
    return curl.getinfo(pycurl.RESPONSE_CODE), body.getvalue()


def attempt(send, base, key, values):
    for name, value in values.items():
        status, body = send('POST', base + '/set', {'key': key + name, 'value': value})
        if status != 200:
            return f'set of {name}: {status} {body[:200]}'
        status, body = send('GET', f'{base}/get?key={key}{name}', None)
        if (status, body) != (200, value.encode()):
            return f'get of {name}: {status}, {len(body)} bytes: {body[:100]}'
    status, body = send('GET', f'{base}/get?key={key}missing', None)
    return 'ok' if status == 404 else f'missing key: {status} {body[:200]}'


client, directory, *routes = sys.argv[1:]
values = {name: open(f'{directory}/{name}', encoding='utf8', newline='').read() for name in ('plain', 'umlaut', 'large')}
for route, base in (each.split('=', 1) for each in routes):
    try:
        verdict = attempt(globals()['with_' + client], base, f'{client}.{route}.', values)
    except Exception as error:
        verdict = repr(error)
    print(route, verdict, sep='\t', flush=True)
