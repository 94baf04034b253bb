//! A bucket that can fail. It stands in front of a real S3 server, or answers the four operations from memory.

use std::{
    collections::BTreeMap,
    io::{self, BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    sync::{Arc, Mutex, MutexGuard},
    thread,
};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Fault {
    #[default]
    None,
    /// Closes each connection.
    Down,
    /// Never answers.
    Hanging,
    /// Refuses requests that begin like this.
    Denies(&'static str),
    /// Takes this many more writes.
    FullAfter(usize),
    /// Carries out writes, but reports a failure.
    DisownsWrites,
    /// Dates all files a century back.
    WrongClock,
}

#[derive(Default)]
pub struct State {
    pub fault: Fault,
    /// The method and path of each.
    pub requests: Vec<String>,
    pub files: BTreeMap<String, Vec<u8>>,
}

pub struct Gateway {
    pub url: String,
    state: Arc<Mutex<State>>,
}

struct Request {
    line: String,
    headers: Vec<String>,
    body: Vec<u8>,
}

impl Gateway {
    pub fn start(server: Option<String>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let gateway = Self { url: format!("http://{}", listener.local_addr().unwrap()), state: Arc::default() };
        let state = gateway.state.clone();
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let state = state.clone();
                let server = server.clone();
                thread::spawn(move || serve(stream, &state, server.as_deref()));
            }
        });
        gateway
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

fn serve(mut stream: TcpStream, state: &Mutex<State>, server: Option<&str>) -> io::Result<()> {
    let request = Request::read(&stream)?;
    let is_write = request.line.starts_with("PUT");
    let fault = state.lock().unwrap().note(&request.line, is_write);
    let answer = match (fault, server) {
        (Fault::Down, _) => return Ok(()),
        (Fault::Hanging, _) => return stream.read(&mut [0]).map(drop),
        (Fault::Denies(start), _) if request.line.starts_with(start) => response(403, b"AccessDenied"),
        (Fault::FullAfter(0), _) if is_write => response(507, b"StorageFull"),
        (_, Some(server)) => request.forward(server)?,
        (_, None) => state.lock().unwrap().answer(&request),
    };
    if fault == Fault::DisownsWrites && is_write {
        return stream.write_all(&response(504, b"GatewayTimeout"));
    }
    if fault == Fault::WrongClock && request.line.contains('?') {
        let listing = String::from_utf8(answer).unwrap();
        return stream.write_all(listing.replace("<LastModified>20", "<LastModified>19").as_bytes());
    }
    stream.write_all(&answer)
}

impl State {
    fn note(&mut self, line: &str, is_write: bool) -> Fault {
        self.requests.push(line.into());
        let fault = self.fault;
        if let Fault::FullAfter(writes) = &mut self.fault {
            *writes = writes.saturating_sub(is_write.into());
        }
        fault
    }

    fn answer(&mut self, request: &Request) -> Vec<u8> {
        let (method, rest) = request.line.split_once(" /rooms").unwrap();
        let path = rest.split_once(' ').unwrap().0.trim_start_matches('/');
        match method {
            "PUT" => _ = self.files.insert(path.into(), request.body.clone()),
            "POST" => return self.delete(str::from_utf8(&request.body).unwrap()),
            "GET" if path.starts_with('?') => return self.list(path),
            _ => return self.files.get(path).map_or_else(|| response(404, b""), |file| response(200, file)),
        }
        response(200, b"")
    }

    fn delete(&mut self, order: &str) -> Vec<u8> {
        let key = order.split_once("<Key>").unwrap().1.split_once('<').unwrap().0;
        self.files.remove(key);
        response(200, format!("<DeleteResult><Deleted><Key>{key}</Key></Deleted></DeleteResult>").as_bytes())
    }

    /// All files are dated in the future, so none is ever garbage.
    fn list(&self, query: &str) -> Vec<u8> {
        let prefix = query.split(['?', '&']).find_map(|it| it.strip_prefix("prefix=")).unwrap().replace("%2F", "/");
        let entry = |(key, file): (&String, &Vec<u8>)| {
            let date = "<LastModified>2099-01-01T00:00:00Z</LastModified>";
            format!("<Contents><Key>{key}</Key><Size>{}</Size>{date}</Contents>", file.len())
        };
        let entries: String = self.files.iter().filter(|(key, _)| key.starts_with(&prefix)).map(entry).collect();
        response(200, format!("<ListBucketResult>{entries}</ListBucketResult>").as_bytes())
    }
}

impl Request {
    fn read(stream: &TcpStream) -> io::Result<Self> {
        let mut reader = BufReader::new(stream);
        let mut lines = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let line = lines.next().ok_or(io::ErrorKind::UnexpectedEof)?;
        let headers: Vec<String> = lines.collect();
        let length = headers.iter().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut body)?;
        Ok(Self { line, headers, body })
    }

    fn forward(&self, server: &str) -> io::Result<Vec<u8>> {
        let mut stream = TcpStream::connect(server)?;
        let head = format!("{}\r\n{}\r\nconnection: close\r\n\r\n", self.line, self.headers.join("\r\n"));
        stream.write_all(&[head.as_bytes(), &self.body].concat())?;
        read_response(BufReader::new(stream))
    }
}

/// Reads as much as the headers announce. SeaweedFS sometimes keeps a connection open after `connection: close`.
fn read_response(mut reader: impl BufRead) -> io::Result<Vec<u8>> {
    let mut response = Vec::new();
    read_through(&mut reader, b"\r\n\r\n", &mut response)?;
    let head = String::from_utf8_lossy(&response).to_lowercase();
    if head.contains("transfer-encoding: chunked") {
        read_through(&mut reader, b"\r\n0\r\n\r\n", &mut response)?;
    } else {
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        reader.take(length.unwrap_or(0)).read_to_end(&mut response)?;
    }
    Ok(response)
}

/// Appends lines to `bytes` until they end with `end`.
fn read_through(reader: &mut impl BufRead, end: &[u8], bytes: &mut Vec<u8>) -> io::Result<()> {
    while !bytes.ends_with(end) {
        if reader.read_until(b'\n', bytes)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(())
}

fn response(status: u16, body: &[u8]) -> Vec<u8> {
    let headers = "connection: close\r\netag: \"1\"\r\nlast-modified: Thu, 01 Jan 2099 00:00:00 GMT";
    [format!("HTTP/1.1 {status} -\r\n{headers}\r\ncontent-length: {}\r\n\r\n", body.len()).as_bytes(), body].concat()
}
