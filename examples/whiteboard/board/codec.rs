//! The compact encoding of strokes. A pen moves smoothly, so each point is predicted from the previous two, and only
//! the difference is stored.
//!
//! The layout, in order; integers are LEB128, signed ones zigzagged first:
//!
//! | part | bytes |
//! |---|---|
//! | colour | 3 |
//! | width in grid steps | 1–2 |
//! | number of points | 1–2 |
//! | first point, x then y | 2–8 |
//! | with two or more points: Rice parameter (low 5 bits), order − 1 (bit 5), has pressures (bit 6) | 1 |
//! | with pressures: the first point's, then with two or more points the pressures' Rice parameter | 1–2 |
//! | the other points: Rice-coded residuals, x then y, most significant bit first | |
//! | with pressures: Rice-coded differences between neighbours | |
//! | zero bits up to the byte boundary | |
//!
//! A residual is the zigzagged difference from the predicted coordinate. Order 1 predicts the previous coordinate;
//! order 2 adds the previous step to it. The encoder picks the order and the Rice parameter that give the fewest bits,
//! or the lowest of these on a tie. The decoder refuses every other encoding, so each stroke has exactly one. A stroke
//! with even pressure doesn't store pressures. A single point's pressure is the byte after it.

use super::{
    cost::COST_MAX,
    pressure::Pressure,
    rice::{BitReader, BitWriter, fewest_bits, unzigzag, zigzag},
    stroke::{COORDINATE_MAX, ENCODED_BYTES_MAX, POINTS_MAX, Point, Stroke, StrokeError},
};

/// The largest Rice parameter of points: a residual of order 2 has fewer than 28 bits.
const PARAMETER_MAX: u32 = 27;
/// Set in the parameter's byte for order 2.
const ORDER_BIT: u8 = 1 << 5;
/// Set in the same byte if pressures follow.
const PRESSURE_BIT: u8 = 1 << 6;
/// The largest Rice parameter of pressures: a difference has 9 bits and a sign.
const PRESSURE_PARAMETER_MAX: u32 = 9;

pub fn encode(stroke: &Stroke) -> Vec<u8> {
    let points = stroke.grid();
    let mut bytes = stroke.color().to_vec();
    put_number(&mut bytes, u64::from(stroke.width_steps()));
    put_number(&mut bytes, points.len() as u64);
    put_number(&mut bytes, zigzag(i64::from(points[0].x)));
    put_number(&mut bytes, zigzag(i64::from(points[0].y)));
    let pressures = stroke.pressures();
    if points.len() == 1 {
        bytes.extend(pressures.iter().map(|pressure| pressure.0));
        return bytes;
    }
    let (order, parameter, residuals) = cheapest(points);
    let order_bit = if order == 2 { ORDER_BIT } else { 0 };
    let pressure_bit = if pressures.is_empty() { 0 } else { PRESSURE_BIT };
    bytes.push(parameter as u8 | order_bit | pressure_bit);
    let differences = differences(pressures);
    let (_, pressure_parameter) = fewest_bits(&differences, PRESSURE_PARAMETER_MAX);
    if let Some(first) = pressures.first() {
        bytes.extend([first.0, pressure_parameter as u8]);
    }
    let mut bits = BitWriter::new(bytes);
    residuals.iter().for_each(|&residual| bits.write(residual, parameter));
    differences.iter().for_each(|&difference| bits.write(difference, pressure_parameter));
    bits.into_bytes()
}

/// Decodes a stroke. Refuses bytes that [`encode`] wouldn't write, and strokes that are too expensive to draw.
pub fn decode(bytes: &[u8]) -> Result<Stroke, StrokeError> {
    let stroke = decode_trusted(bytes)?;
    if stroke.cost() > COST_MAX {
        return Err(StrokeError::TooExpensive);
    }
    if encode(&stroke) != bytes {
        return Err(StrokeError::Malformed("not the shortest encoding"));
    }
    Ok(stroke)
}

/// Decodes bytes that passed [`decode`] before. Skips the check for the shortest encoding, which takes most of the
/// time.
pub fn decode_trusted(bytes: &[u8]) -> Result<Stroke, StrokeError> {
    if bytes.len() > ENCODED_BYTES_MAX {
        return Err(StrokeError::Malformed("too many bytes"));
    }
    let mut rest = bytes;
    let color = rest.split_off(..3).ok_or(StrokeError::Malformed("no colour"))?;
    let width = u16::try_from(number(&mut rest)?).map_err(|_| StrokeError::Width)?;
    let count = number(&mut rest)?;
    if count == 0 {
        return Err(StrokeError::Empty);
    }
    if count > POINTS_MAX as u64 {
        return Err(StrokeError::TooManyPoints { points: usize::try_from(count).unwrap_or(usize::MAX) });
    }
    let first = Point { x: coordinate(&mut rest)?, y: coordinate(&mut rest)? };
    let color = [color[0], color[1], color[2]];
    let (points, pressures) = if count == 1 {
        (vec![first], rest.iter().map(|&pressure| Pressure(pressure)).collect())
    } else {
        more_points(first, count as usize, rest)?
    };
    Stroke::from_grid(color, width, points, pressures)
}

/// Decodes the points after the first, and the pressures if there are any. Returns all points.
fn more_points(first: Point, count: usize, rest: &[u8]) -> Result<(Vec<Point>, Vec<Pressure>), StrokeError> {
    let (&head, mut rest) = rest.split_first().ok_or(StrokeError::Malformed("no parameter"))?;
    let (has_pressures, order) = (head & PRESSURE_BIT != 0, if head & ORDER_BIT == 0 { 1 } else { 2 });
    let parameter = in_range(head & !ORDER_BIT & !PRESSURE_BIT, PARAMETER_MAX)?;
    let (mut pressures, mut pressure_parameter) = (Vec::new(), 0);
    if has_pressures {
        let (&[first, parameter], bits) = rest.split_first_chunk().ok_or(StrokeError::Malformed("no pressure"))?;
        pressures.push(Pressure(first));
        pressure_parameter = in_range(parameter, PRESSURE_PARAMETER_MAX)?;
        rest = bits;
    }
    let mut bits = BitReader::new(rest);
    let mut points = vec![first];
    while points.len() < count {
        let (x, y) = predicted(&points, order);
        let mut next = |from: i64| on_board(from + unzigzag(bits.read(parameter)?));
        points.push(Point { x: next(x)?, y: next(y)? });
    }
    while has_pressures && pressures.len() < count {
        let last = i64::from(pressures[pressures.len() - 1].0);
        let next = u8::try_from(last + unzigzag(bits.read(pressure_parameter)?));
        pressures.push(Pressure(next.map_err(|_| StrokeError::Malformed("pressure out of range"))?));
    }
    Ok((points, pressures))
}

fn in_range(parameter: u8, largest: u32) -> Result<u32, StrokeError> {
    let parameter = u32::from(parameter);
    if parameter <= largest { Ok(parameter) } else { Err(StrokeError::Malformed("parameter out of range")) }
}

/// Returns the order, parameter and residuals that take the fewest bits.
fn cheapest(points: &[Point]) -> (u8, u32, Vec<u64>) {
    let coded = [1, 2].map(|order| {
        let residuals = residuals(points, order);
        let (bits, parameter) = fewest_bits(&residuals, PARAMETER_MAX);
        (bits, order, parameter, residuals)
    });
    let [first, second] = coded;
    let (_, order, parameter, residuals) = if second.0 < first.0 { second } else { first };
    (order, parameter, residuals)
}

/// Returns the zigzagged differences between neighbouring pressures.
fn differences(pressures: &[Pressure]) -> Vec<u64> {
    pressures.windows(2).map(|pair| zigzag(i64::from(pair[1].0) - i64::from(pair[0].0))).collect()
}

fn residuals(points: &[Point], order: u8) -> Vec<u64> {
    (1..points.len())
        .flat_map(|i| {
            let (x, y) = predicted(&points[..i], order);
            [zigzag(i64::from(points[i].x) - x), zigzag(i64::from(points[i].y) - y)]
        })
        .collect()
}

/// Returns the predicted coordinates of the next point.
fn predicted(points: &[Point], order: u8) -> (i64, i64) {
    let wide = |point: Point| (i64::from(point.x), i64::from(point.y));
    let last = wide(points[points.len() - 1]);
    match points {
        [.., before, _] if order == 2 => {
            let before = wide(*before);
            (2 * last.0 - before.0, 2 * last.1 - before.1)
        }
        _ => last,
    }
}

fn put_number(bytes: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
}

/// Reads a LEB128 number of at most five bytes.
fn number(rest: &mut &[u8]) -> Result<u64, StrokeError> {
    let mut value = 0;
    for shift in [0, 7, 14, 21, 28] {
        let &byte = rest.split_off_first().ok_or(StrokeError::Malformed("cut short"))?;
        value |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok(value);
        }
    }
    Err(StrokeError::Malformed("number too long"))
}

fn coordinate(rest: &mut &[u8]) -> Result<i32, StrokeError> {
    on_board(unzigzag(number(rest)?))
}

fn on_board(value: i64) -> Result<i32, StrokeError> {
    match i32::try_from(value) {
        Ok(value) if (-COORDINATE_MAX..=COORDINATE_MAX).contains(&value) => Ok(value),
        _ => Err(StrokeError::Malformed("coordinate off the board")),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use arbtest::{arbitrary, arbtest};

    /// Simulated handwriting: loops that move to the right at a varying speed, with a slight tremble.
    fn handwriting(points: usize) -> Stroke {
        let mut noise = 12345_u32;
        let mut tremble = || {
            noise = noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            (noise >> 16) as f32 / 65536.0 - 0.5
        };
        let point = |i: usize| {
            let angle = i as f32 * 0.22 + (i as f32 * 0.05).sin();
            (300.0 + i as f32 * 1.5 + 30.0 * angle.cos(), 400.0 + 45.0 * angle.sin())
        };
        let points = (0..points).map(point).map(|(x, y)| (x + 0.5 * tremble(), y + 0.5 * tremble()));
        Stroke::new([0x1e, 0x1e, 0x1e], 2.0, points.collect::<Vec<_>>()).unwrap()
    }

    fn any_stroke(u: &mut arbitrary::Unstructured<'_>) -> arbitrary::Result<Stroke> {
        let (color, width) = (u.arbitrary()?, u.int_in_range(1..=super::super::stroke::WIDTH_MAX)?);
        let reach = *u.choose(&[3, 60, 5_000, COORDINATE_MAX])?;
        let mut points = Vec::new();
        for _ in 0..u.int_in_range(1..=200)? {
            let mut coordinate = || u.int_in_range(-reach..=reach);
            points.push(Point { x: coordinate()?, y: coordinate()? });
        }
        points.dedup();
        let pressures = if u.arbitrary()? { points.len() } else { 0 };
        let pressures = (0..pressures).map(|_| u.arbitrary().map(Pressure)).collect::<Result<_, _>>()?;
        Stroke::from_grid(color, width, points, pressures).map_err(|_| arbitrary::Error::IncorrectFormat)
    }

    #[test]
    fn strokes_survive_encoding_and_decoding() {
        arbtest(|u| {
            let stroke = any_stroke(u)?;
            let bytes = encode(&stroke);
            if bytes.len() <= ENCODED_BYTES_MAX {
                let expected = if stroke.cost() <= COST_MAX { Ok(stroke) } else { Err(StrokeError::TooExpensive) };
                assert_eq!(decode(&bytes), expected);
            }
            Ok(())
        });
    }

    #[test]
    fn a_stroke_of_120_points_fits_into_250_bytes() {
        let stroke = handwriting(120);
        assert_eq!(stroke.grid().len(), 120);
        let bytes = encode(&stroke).len();
        assert!(bytes <= 250, "{bytes} bytes");
    }

    /// The same, drawn with a pen that presses harder on downstrokes and lifts off at the end.
    fn pressed_handwriting(points: usize) -> Stroke {
        let plain = handwriting(points);
        let pressure = |i: usize| {
            let (on, off) = (i.min(12) as f32 / 12.0, (points - 1 - i).min(8) as f32 / 8.0);
            let tremble = if i.is_multiple_of(2) { 0.01 } else { -0.01 };
            Pressure::of_share(on.min(off) * (0.55 + 0.2 * (i as f32 * 0.22).sin() + tremble))
        };
        let pressures = (0..plain.grid().len()).map(pressure).collect();
        Stroke::from_grid(plain.color(), plain.width_steps(), plain.grid().to_vec(), pressures).unwrap()
    }

    #[test]
    fn pressures_take_less_than_a_byte_per_point() {
        let (plain, pressed) = (encode(&handwriting(120)).len(), encode(&pressed_handwriting(120)).len());
        assert!(pressed <= 400 && pressed < plain + 120, "{pressed} bytes, {plain} without pressures");
    }

    #[test]
    fn the_worst_pressures_take_at_most_11_bits_each() {
        let alternating = |i: usize| Pressure(if i.is_multiple_of(2) { 0 } else { 255 });
        let plain = handwriting(120);
        let pressures = (0..120).map(alternating).collect();
        let pressed = Stroke::from_grid([0; 3], 8, plain.grid().to_vec(), pressures).unwrap();
        assert!(encode(&pressed).len() <= encode(&plain).len() + 2 + 120 * 11 / 8);
    }

    #[test]
    fn random_bytes_are_refused_or_canonical() {
        arbtest(|u| {
            let bytes: Vec<u8> = u.arbitrary()?;
            if let Ok(stroke) = decode(&bytes) {
                assert_eq!(encode(&stroke), bytes);
            }
            Ok(())
        });
    }

    #[test]
    fn damaged_strokes_are_refused() {
        let good = encode(&handwriting(40));
        for cut in 0..good.len() {
            assert!(decode(&good[..cut]).is_err(), "cut at {cut}");
        }
        let trailing = [good.as_slice(), &[0]].concat();
        assert_eq!(decode(&trailing), Err(StrokeError::Malformed("not the shortest encoding")));
        let endless = [&good[..3], &[0x80; 9]].concat();
        assert_eq!(decode(&endless), Err(StrokeError::Malformed("number too long")));
        assert_eq!(decode(&vec![0; ENCODED_BYTES_MAX + 1]), Err(StrokeError::Malformed("too many bytes")));
    }

    /// The absolute value of `i32::MIN` overflows.
    #[test]
    fn the_lowest_coordinate_is_refused() {
        let off_board = Err(StrokeError::Malformed("coordinate off the board"));
        let mut first = vec![0, 0, 0, 16, 1, 0];
        put_number(&mut first, zigzag(i32::MIN.into()));
        assert_eq!(decode(&first), off_board);
        let mut second = BitWriter::new(vec![0, 0, 0, 16, 2, 0, 0, PARAMETER_MAX as u8]);
        second.write(zigzag(i32::MIN.into()), PARAMETER_MAX);
        assert_eq!(decode(&second.into_bytes()), off_board);
    }

    #[test]
    fn damaged_pressures_are_refused() {
        let good = encode(&pressed_handwriting(40));
        for cut in 0..good.len() {
            assert!(decode(&good[..cut]).is_err(), "cut at {cut}");
        }
        let dot = encode(&Stroke::pressed([1, 2, 3], 2.0, [((0.0, 0.0), Pressure(7))]).unwrap());
        assert!(decode(&[dot.as_slice(), &[7]].concat()).is_err(), "a dot has one pressure");
    }

    #[test]
    fn explicit_even_pressure_is_refused() {
        let mut dot = encode(&Stroke::new([1, 2, 3], 2.0, [(0.0, 0.0)]).unwrap());
        dot.push(Pressure::EVEN.0);
        assert_eq!(decode(&dot), Err(StrokeError::Malformed("not the shortest encoding")));
    }

    #[test]
    fn pressures_above_the_maximum_are_refused() {
        // Two points; the pressure rises from 250 by 8, which is 16 zigzagged.
        let stroke = [1, 2, 3, 16, 2, 0, 0, PRESSURE_BIT, 250, 4, 0b1100_1000, 0];
        assert_eq!(decode(&stroke), Err(StrokeError::Malformed("pressure out of range")));
        let parameter = [1, 2, 3, 16, 2, 0, 0, PRESSURE_BIT, 250, 10, 0b1100_1000, 0];
        assert_eq!(decode(&parameter), Err(StrokeError::Malformed("parameter out of range")));
    }

    #[test]
    fn the_encoding_of_a_stroke_with_pen_pressure_is_stable() {
        let presses = [((1.0, 2.0), Pressure(20)), ((2.0, 2.5), Pressure(24)), ((3.5, 2.5), Pressure(22))];
        let stroke = Stroke::pressed([0xe0, 0x31, 0x31], 4.0, presses).unwrap();
        let bytes = [0xe0, 0x31, 0x31, 32, 3, 16, 32, 0x63, 20, 2, 0xc2, 0x10, 0x7c, 0x30];
        assert_eq!(encode(&stroke), bytes);
        assert_eq!(decode(&bytes), Ok(stroke));
        let dot = Stroke::pressed([0xe0, 0x31, 0x31], 4.0, [((1.0, 2.0), Pressure(20))]).unwrap();
        assert_eq!(encode(&dot), [0xe0, 0x31, 0x31, 32, 1, 16, 32, 20]);
    }

    #[test]
    fn the_encoding_of_a_stroke_is_stable() {
        let stroke = Stroke::new([0xe0, 0x31, 0x31], 4.0, [(1.0, 2.0), (2.0, 2.5), (3.5, 2.5)]).unwrap();
        assert_eq!(encode(&stroke), [0xe0, 0x31, 0x31, 32, 3, 16, 32, 0x23, 0xc2, 0x10, 0x70]);
    }
}
