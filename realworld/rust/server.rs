//! A key-value server with one thread for each request and one file for each key. Usage: server ADDRESS:PORT

use std::fs::{self, File};
use std::io::{BufRead, BufReader, ErrorKind, Result, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::RwLock;
use std::{env, thread};

/// Held until a write is durable, so that no read returns a value that a crash can undo.
static LOCK: RwLock<()> = RwLock::new(());

fn main() -> Result<()> {
    let address = env::args().nth(1).expect("usage: server ADDRESS:PORT");
    sync_directory()?; // the previous process may have been killed right after a rename
    for stream in TcpListener::bind(address)?.incoming() {
        thread::spawn(|| {
            if let Err(error) = stream.and_then(serve_request) {
                eprintln!("{error}");
            }
        });
    }
    Ok(())
}

/// Answers GET /KEY or PUT /KEY/VALUE.
fn serve_request(mut stream: TcpStream) -> Result<()> {
    let mut lines = BufReader::new(&stream).lines();
    let mut read_line = || lines.next().unwrap_or(Err(ErrorKind::UnexpectedEof.into()));
    let request = read_line()?;
    while !read_line()?.is_empty() {} // skips the headers
    let words: Vec<&str> = request.split([' ', '/']).collect();
    let (status, body) = match words[..] {
        ["GET", "", key, "HTTP", _] => ("200 OK", read_value(key)?),
        ["PUT", "", key, value, "HTTP", _] => {
            write_value(key, value)?;
            ("200 OK", String::new())
        }
        _ => ("400 Bad Request", String::new()),
    };
    let length = body.len();
    let response = format!("HTTP/1.0 {status}\r\nContent-Length: {length}\r\n\r\n{body}");
    stream.write_all(response.as_bytes())
}

fn read_value(key: &str) -> Result<String> {
    let _guard = LOCK.read().unwrap();
    match fs::read_to_string(format!("{key}.value")) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        result => result,
    }
}

fn write_value(key: &str, value: &str) -> Result<()> {
    let _guard = LOCK.write().unwrap();
    let mut pending = File::create("pending")?;
    pending.write_all(value.as_bytes())?;
    pending.sync_all()?;
    fs::rename("pending", format!("{key}.value"))?;
    sync_directory()
}

fn sync_directory() -> Result<()> {
    File::open(".")?.sync_all()
}
